// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/launcher_link.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "admin/json_fields.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

namespace {

/// `type`: as in st_mode.
bool is_inherited(int fd, mode_t type) {
  struct stat facts {};
  return fd > STDERR_FILENO && ::fstat(fd, &facts) == 0 && (facts.st_mode & S_IFMT) == type;
}

/// Has the kernel kill this process when nobody can write to the pipe any more. Not a thread that waits for
/// that: it would stand still in a process that is stopped.
void live_as_long_as(int life) {
  ::fcntl(life, F_SETFD, FD_CLOEXEC);
  ::fcntl(life, F_SETSIG, SIGKILL);
  ::fcntl(life, F_SETOWN, ::getpid());
  ::fcntl(life, F_SETFL, O_ASYNC | O_NONBLOCK);
  pollfd watched{.fd = life, .events = POLLIN, .revents = 0};
  if (::poll(&watched, 1, 0) == 1) ::kill(::getpid(), SIGKILL);  // it ended before the lines above
}

}  // namespace

std::string to_json_text(const last_words& words) {
  return compact({{"reason", words.reason}, {"lasting", words.is_lasting}});
}

last_words parse_last_words(std::string_view text) {
  const auto told = parse_object(text);
  return {field<std::string>(told, "reason").value_or(std::string{text}),
          field<bool>(told, "lasting").value_or(false)};
}

std::string launcher_link::variable(const std::vector<int>& descriptors) {
  std::string text{name};
  for (const int one : descriptors) text += std::to_string(one) + ',';
  text.pop_back();
  return text;
}

launcher_link& launcher_link::of_process() {
  static launcher_link link;
  return link;
}

launcher_link::launcher_link() {
  const std::string variable{name.substr(0, name.size() - 1)};
  const char* told = std::getenv(variable.c_str());
  int words = -1, life = -1;
  std::array locker{-1, -1};
  if (told) std::sscanf(told, "%d,%d,%d,%d", &words, &life, &locker[0], &locker[1]);
  ::unsetenv(variable.c_str());
  if (!is_inherited(words, S_IFIFO) || !is_inherited(life, S_IFIFO)) return;
  if (is_inherited(locker[0], S_IFSOCK) && is_inherited(locker[1], S_IFSOCK)) locker_.emplace(locker);
  live_as_long_as(life);
  ::fcntl(words, F_SETFD, FD_CLOEXEC);
  ::fcntl(words, F_SETFL, O_NONBLOCK);
  words_ = words;
}

void launcher_link::leave(const last_words& words) {
  auto text = to_json_text(words);
  if (text.size() > words_bytes_max)
    text = to_json_text(last_words{words.reason.substr(0, words_bytes_max / 8), words.is_lasting});
  const unique_fd pipe{words_.exchange(-1)};
  if (pipe) static_cast<void>(!::write(pipe.get(), text.data(), text.size()));
}

}  // namespace bulwark::cluster
