// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/launcher_link.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

namespace {

/// `type` is a file type as in st_mode.
bool is_inherited(int fd, mode_t type) {
  struct stat info {};
  return fd > STDERR_FILENO && ::fstat(fd, &info) == 0 && (info.st_mode & S_IFMT) == type;
}

/// Makes the kernel kill this process when the last writer closes the pipe. A waiting thread would not be
/// enough, because it does not run while the process is stopped.
void kill_on_close(int lifeline) {
  ::fcntl(lifeline, F_SETFD, FD_CLOEXEC);
  ::fcntl(lifeline, F_SETSIG, SIGKILL);
  ::fcntl(lifeline, F_SETOWN, ::getpid());
  ::fcntl(lifeline, F_SETFL, O_ASYNC | O_NONBLOCK);
  pollfd watched{.fd = lifeline, .events = POLLIN, .revents = 0};
  if (::poll(&watched, 1, 0) == 1) ::kill(::getpid(), SIGKILL);  // The pipe was already closed.
}

}  // namespace

std::string to_json_text(const last_words& words) {
  const nlohmann::ordered_json report{{"reason", words.reason}, {"lasting", words.is_lasting}};
  return report.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

last_words parse_last_words(std::string_view text) {
  last_words words{std::string{text}};
  auto report = nlohmann::json::parse(text, nullptr, false);
  if (!report.is_object()) return words;
  if (report["reason"].is_string()) words.reason = report["reason"].get<std::string>();
  if (report["lasting"].is_boolean()) words.is_lasting = report["lasting"].get<bool>();
  return words;
}

std::string launcher_link::variable(const std::vector<int>& descriptors) {
  std::string text{name};
  for (const int descriptor : descriptors) text += std::to_string(descriptor) + ',';
  text.pop_back();
  return text;
}

launcher_link& launcher_link::of_process() {
  static launcher_link link;
  return link;
}

launcher_link::launcher_link() {
  const std::string variable{name.substr(0, name.size() - 1)};
  const char* value = std::getenv(variable.c_str());
  int reason_fd = -1, lifeline = -1;
  std::array locker{-1, -1};
  if (value) std::sscanf(value, "%d,%d,%d,%d", &reason_fd, &lifeline, &locker[0], &locker[1]);
  ::unsetenv(variable.c_str());
  if (!is_inherited(reason_fd, S_IFIFO) || !is_inherited(lifeline, S_IFIFO)) return;
  if (is_inherited(locker[0], S_IFSOCK) && is_inherited(locker[1], S_IFSOCK)) locker_.emplace(locker);
  kill_on_close(lifeline);
  ::fcntl(reason_fd, F_SETFD, FD_CLOEXEC);
  ::fcntl(reason_fd, F_SETFL, O_NONBLOCK);
  reason_fd_ = reason_fd;
}

void launcher_link::leave(const last_words& words) {
  auto text = to_json_text(words);
  if (text.size() > words_bytes_max)
    text = to_json_text(last_words{words.reason.substr(0, words_bytes_max / 8), words.is_lasting});
  const unique_fd pipe{reason_fd_.exchange(-1)};
  if (pipe) static_cast<void>(!::write(pipe.get(), text.data(), text.size()));
}

}  // namespace bulwark::cluster
