// SPDX-License-Identifier: BSD-3-Clause
#include "worker_process.hpp"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <thread>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/spawn_process.hpp"
#include "crashes/crash_record.hpp"

namespace bulwark::child_processes {

namespace {

constexpr int reap_timeout_ms = 1000;
/// These reads empty the kernel's buffers after an exit. A grandchild could go on writing forever.
constexpr int final_reads_max = 64;

/// Takes the result of a system call. The number of a closed standard stream would be overwritten in the
/// child.
unique_fd owned(int descriptor) {
  unique_fd result{descriptor};
  if (result && descriptor <= STDERR_FILENO)
    result.reset(::fcntl(descriptor, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  if (!result) throw_errno("cannot open a descriptor for a process");
  return result;
}

std::pair<unique_fd, unique_fd> open_pipe() {
  std::array ends{-1, -1};
  static_cast<void>(!::pipe2(ends.data(), O_CLOEXEC));
  return {owned(ends[0]), owned(ends[1])};
}

std::pair<unique_fd, unique_fd> open_socket_pair() {
  std::array ends{-1, -1};
  ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data());
  return {owned(ends[0]), owned(ends[1])};
}

/// A child must not speak to the service manager in the name of its node.
std::vector<char*> inherited_environment() {
  std::vector<char*> environment;
  for (auto** entry = ::environ; entry && *entry; ++entry)
    if (const std::string_view text{*entry};
        !text.starts_with("NOTIFY_SOCKET=") && !text.starts_with("WATCHDOG_USEC="))
      environment.push_back(*entry);
  return environment;
}

/// Returns the result of read().
ssize_t append_from(int descriptor, std::string& text) {
  std::array<char, 65536> buffer;
  const auto size = ::read(descriptor, buffer.data(), buffer.size());
  if (size > 0) text.append(buffer.data(), static_cast<std::size_t>(size));
  return size;
}

}  // namespace

worker_process::worker_process(const process_command& command)
    : events_{owned(::epoll_create1(EPOLL_CLOEXEC))} {
  unique_fd their_socket, their_output, their_lifeline;
  std::tie(socket_, their_socket) = open_socket_pair();
  std::tie(output_, their_output) = open_pipe();
  std::tie(their_lifeline, lifeline_) = open_pipe();
  std::vector descriptors{their_lifeline.get()};
  auto environment = inherited_environment();
  std::string variable;
  if (command.is_own_executable) {
    crash_record_ = owned(::memfd_create("crash", MFD_CLOEXEC));
    descriptors.insert(descriptors.end(), {their_socket.get(), crash_record_.get()});
    variable = std::string{isolation_variable} + '=' + std::to_string(their_socket.get()) + ',' +
               std::to_string(crash_record_.get()) + ',' + std::to_string(::getpid());
    environment.insert(environment.begin(), variable.data());
  }
  environment.push_back(nullptr);
  const process_inheritance inheritance{environment.data(), descriptors, true, their_lifeline.get()};
  // This link leads to the running executable even after a deploy has replaced its file.
  pid_ = spawn_process(
      {.program = command.is_own_executable ? "/proc/self/exe" : command.arguments[0].c_str(),
       .arguments = command.arguments,
       .input = command.is_own_executable ? -1 : their_socket.get(),
       .output = command.is_own_executable ? their_output.get() : their_socket.get(),
       .errors = their_output.get(),
       .inherits = &inheritance,
       .directory = command.is_own_executable ? nullptr : std::getenv(start_directory_variable)});
  pidfd_.reset(static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0)));
  if (!pidfd_) {
    const int cause = errno;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
    throw std::system_error{cause, std::generic_category(), "cannot open a pidfd"};
  }
  // If the machine runs out of memory, the kernel should kill a worker and not the node.
  std::ofstream{"/proc/" + std::to_string(pid_) + "/oom_score_adj"} << 1000;
  for (const int descriptor : {socket_.get(), output_.get()}) ::fcntl(descriptor, F_SETFL, O_NONBLOCK);
  for (const int descriptor : {socket_.get(), output_.get(), pidfd_.get()})
    watch(EPOLL_CTL_ADD, descriptor, EPOLLIN);
  send(command.greeting);
}

void worker_process::watch(int operation, int descriptor, std::uint32_t events) const {
  epoll_event event{.events = events, .data = {.fd = descriptor}};
  ::epoll_ctl(events_.get(), operation, descriptor, &event);
}

void worker_process::send(std::string_view bytes) {
  const std::lock_guard guard{mutex_};
  unsent_.append(bytes);
  flush();
}

void worker_process::flush() {
  if (unsent_.empty()) return;
  const auto size =
      ::send(socket_.get(), unsent_.data() + sent_bytes_, unsent_.size() - sent_bytes_, MSG_NOSIGNAL);
  const bool is_broken = size < 0 && errno != EAGAIN && errno != EINTR;
  if (size > 0) sent_bytes_ += static_cast<std::size_t>(size);
  if (sent_bytes_ > unsent_.size() / 2) unsent_.substr(std::exchange(sent_bytes_, 0)).swap(unsent_);
  const bool needs_room = !unsent_.empty() && !is_broken;
  if (std::exchange(awaits_room_, needs_room) != needs_room)
    watch(EPOLL_CTL_MOD, socket_.get(), needs_room ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

void worker_process::close_input() const { ::shutdown(socket_.get(), SHUT_WR); }

void worker_process::kill() const { ::syscall(SYS_pidfd_send_signal, pidfd_.get(), SIGKILL, nullptr, 0); }

bool worker_process::read_socket() {
  const auto size = append_from(socket_.get(), received);
  if (size < 0 && errno == ECONNRESET) {
    was_reset_ = true;
    return true;
  }
  if (size == 0 && !std::exchange(has_closed_socket_, true)) watch(EPOLL_CTL_DEL, socket_.get(), 0);
  return size > 0;
}

bool worker_process::read_output() {
  const auto size = append_from(output_.get(), printed);
  if (size == 0) watch(EPOLL_CTL_DEL, output_.get(), 0);
  return size > 0;
}

void worker_process::wait(std::chrono::milliseconds timeout) {
  std::array<epoll_event, 3> events{};
  const int count =
      ::epoll_wait(events_.get(), events.data(), events.size(), static_cast<int>(timeout.count()));
  for (const auto& event : std::span{events}.first(static_cast<std::size_t>(std::max(count, 0)))) {
    if (event.data.fd == pidfd_.get()) has_exited_ = true;
    if (event.data.fd == output_.get()) read_output();
    if (event.data.fd == socket_.get()) read_socket();
    if ((event.events & EPOLLOUT) != 0) send({});
  }
  for (int reads = 0; has_exited_ && reads < final_reads_max; ++reads)
    if (!read_socket() && !read_output()) break;
}

bool worker_process::has_left_input_unread() {
  const std::lock_guard guard{mutex_};
  return was_reset_ || !unsent_.empty();
}

std::uint64_t worker_process::memory_bytes() const {
  std::uint64_t total = 0, resident = 0, shared = 0;
  std::ifstream{"/proc/" + std::to_string(pid_) + "/statm"} >> total >> resident >> shared;
  return (resident - std::min(resident, shared)) * static_cast<std::uint64_t>(::getpagesize());
}

std::string worker_process::reap() {
  if (std::exchange(is_reaped_, true)) return {};
  siginfo_t end{};
  // The ID of the group is safe to use only until someone has reaped its leader.
  if (::waitid(P_PIDFD, static_cast<id_t>(pidfd_.get()), &end, WEXITED | WNOHANG | WNOWAIT) != 0)
    return "exited, and another part of this program has taken its exit status";
  ::kill(-pid_, SIGKILL);
  kill();
  if (pollfd exit{.fd = pidfd_.get(), .events = POLLIN, .revents = 0};
      ::poll(&exit, 1, reap_timeout_ms) != 1) {
    contain("reaping a process",
            [this] { std::thread{[pid = pid_] { ::waitpid(pid, nullptr, 0); }}.detach(); });
    return "was killed, but has not exited yet";
  }
  ::waitid(P_PIDFD, static_cast<id_t>(pidfd_.get()), &end, WEXITED);
  if (end.si_code == CLD_EXITED) return "exited with code " + std::to_string(end.si_status);
  return "died of " + crashes::signal_text(end.si_status);
}

std::unique_ptr<worker_process> process_source::take() {
  std::unique_lock guard{mutex_};
  auto spare = std::move(spare_);
  guard.unlock();
  if (spare) spare->wait({});
  return spare && !spare->has_exited() ? std::move(spare) : std::make_unique<worker_process>(command_);
}

void process_source::start_spare() {
  const std::lock_guard guard{mutex_};
  if (!spare_)
    contain("starting a spare process", [this] { spare_ = std::make_unique<worker_process>(command_); });
}

void process_source::stop_spare() {
  const std::lock_guard guard{mutex_};
  spare_.reset();
}

}  // namespace bulwark::child_processes
