// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/child_process.hpp"

#include <fcntl.h>
#include <sys/wait.h>
// The header of glibc 2.36 does not say itself that its functions are C's.
extern "C" {
#include <sys/pidfd.h>
}

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string_view>
#include <system_error>
#include <tuple>
#include <utility>

#include "bulwark/actors/errno_error.hpp"
#include "bulwark/actors/spawn_process.hpp"
#include "bulwark/cluster/launcher_link.hpp"

namespace bulwark::cluster {

namespace {

bool is_thread_stopped(const std::filesystem::path& thread) {
  std::ifstream in(thread / "stat");
  const std::string text{std::istreambuf_iterator<char>(in), {}};
  // "id (name) S ...": the name may hold anything, so search its end from behind.
  const auto name_end = text.rfind(')');
  return name_end != std::string::npos && name_end + 2 < text.size() && text[name_end + 2] == 'T';
}

/// By the pid, which is the child's until it was reaped: by a pidfd that an event loop has made non-blocking,
/// waitid() does not wait. Nothing if there is no such child.
std::optional<siginfo_t> wait_for(pid_t pid, int how) {
  siginfo_t info{};
  int result = 0;
  do {
    result = ::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | how);
  } while (result != 0 && errno == EINTR);
  if (result != 0) return std::nullopt;
  return info;
}

std::pair<unique_fd, unique_fd> make_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) throw_errno("cannot make a pipe");
  return {unique_fd{ends[0]}, unique_fd{ends[1]}};
}

void make_non_blocking(const unique_fd& fd) {
  if (::fcntl(fd.get(), F_SETFL, O_NONBLOCK) != 0) throw_errno("cannot set up a pipe");
}

}  // namespace

child_process::child_process(const child_command& command) {
  const unique_fd errors(::open(command.error_log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!errors) throw_errno("cannot open " + command.error_log.string());
  unique_fd output, words, life;
  std::tie(output_, output) = make_pipe();
  std::tie(last_words_, words) = make_pipe();
  std::tie(life, life_) = make_pipe();
  make_non_blocking(output_);
  make_non_blocking(last_words_);
  std::vector inherited{words.get(), life.get()};
  if (command.locker)
    for (const int one : command.locker->descriptors()) inherited.push_back(one);
  auto link = launcher_link::variable(inherited);
  std::vector<char*> environment;
  for (auto** one = ::environ; one && *one; ++one)
    if (!std::string_view{*one}.starts_with(launcher_link::name)) environment.push_back(*one);
  environment.insert(environment.end(), {link.data(), nullptr});

  const process_inheritance inheritance{environment.data(), inherited};
  pid_ = spawn_process({.program = command.program.c_str(),
                        .arguments = command.arguments,
                        .output = output.get(),
                        .errors = errors.get(),
                        .inherits = &inheritance});
  ::setpgid(pid_, pid_);  // here as well, since either may come first
  pidfd_.reset(::pidfd_open(pid_, 0));
  if (!pidfd_) {
    const int error = errno;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
    throw std::system_error(error, std::generic_category(), "cannot open a pidfd");
  }
}

child_process::~child_process() {
  if (!pidfd_) return;
  ::pidfd_send_signal(pidfd_.get(), SIGKILL, nullptr, 0);
  wait_for(pid_, 0);
}

bool child_process::send(int signal) const {
  if (!pidfd_) return false;
  if (::pidfd_send_signal(pidfd_.get(), signal, nullptr, 0) == 0) return true;
  if (errno == ESRCH) return false;
  throw_errno("cannot send a signal to pid " + std::to_string(pid_));
}

std::string child_process::last_words() const {
  std::array<char, launcher_link::words_bytes_max> text;
  const auto got = last_words_ ? ::read(last_words_.get(), text.data(), text.size()) : 0;
  return {text.data(), got > 0 ? static_cast<std::size_t>(got) : 0};
}

bool child_process::is_stopped() const {
  std::error_code gone;
  std::size_t threads = 0;
  for (const auto& thread :
       std::filesystem::directory_iterator("/proc/" + std::to_string(pid_) + "/task", gone)) {
    if (!is_thread_stopped(thread.path())) return false;
    ++threads;
  }
  return threads > 0;
}

std::optional<child_end> child_process::reap_if_ended() {
  const auto info = wait_for(pid_, WNOHANG);
  if (info && info->si_pid == 0) return std::nullopt;
  pidfd_.reset();
  if (!info) return child_end{false, "unknown exit status"};
  return describe_end(info->si_code, info->si_status);
}

std::filesystem::path own_program() {
  static const std::filesystem::path link = "/proc/self/exe";
  // Once, as the link follows the file to whatever name it gets later.
  static const auto name = [] {
    std::error_code unreadable;
    return std::filesystem::read_symlink(link, unreadable);
  }();
  std::error_code missing;
  return std::filesystem::is_regular_file(name, missing) ? name : link;
}

child_end describe_end(int code, int status) {
  if (code == CLD_EXITED) return {status == 0, "exit code " + std::to_string(status), status};
  std::string text = "killed by signal " + std::to_string(status);
  if (const char* name = ::strsignal(status)) text += " (" + std::string(name) + ")";
  if (code == CLD_DUMPED) text += ", core dumped";
  return {false, text};
}

}  // namespace bulwark::cluster
