// SPDX-License-Identifier: BSD-3-Clause
#include "terminal.hpp"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <thread>

#include "bulwark/cluster/ignored_signal.hpp"
#include "bulwark/cluster/table.hpp"

namespace bulwark::cluster {
namespace {

termios original_terminal{};

void restore_terminal_and_exit(int signal) {
  ::tcsetattr(STDIN_FILENO, TCSANOW, &original_terminal);
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

}  // namespace

std::string fit_to_width(std::string_view line, std::size_t columns) {
  std::size_t width = 0, fitting = 0;
  for (std::size_t index = 0; index < line.size(); ++index) {
    if (line[index] == '\x1b') {
      index = std::min(line.find('m', index), line.size());
      continue;
    }
    width += display_width(line.substr(index, 1));
    if (width > columns)
      return std::string{line.substr(0, fitting)} + (line.find('\x1b') < fitting ? "…\x1b[0m" : "…");
    if (line[index] == ' ' && width < columns) fitting = index + 1;
  }
  return std::string{line};
}

keyboard::keyboard() {
  const auto foreground = ::tcgetpgrp(STDIN_FILENO);
  const bool is_in_background = foreground > 0 && foreground != ::getpgrp();
  is_active_ =
      !is_in_background && ::isatty(STDOUT_FILENO) == 1 && ::tcgetattr(STDIN_FILENO, &original_terminal) == 0;
  if (!is_active_) return;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT})
    if (!is_ignored(signal)) std::signal(signal, restore_terminal_and_exit);
  auto single_keys = original_terminal;
  single_keys.c_lflag &= ~tcflag_t{ICANON | ECHO};
  ::tcsetattr(STDIN_FILENO, TCSANOW, &single_keys);
}

keyboard::~keyboard() {
  if (is_active_) ::tcsetattr(STDIN_FILENO, TCSANOW, &original_terminal);
}

char keyboard::await_key(std::chrono::milliseconds timeout) const {
  pollfd input{is_active_ ? STDIN_FILENO : -1, POLLIN, 0};
  char key = 0;
  if (::poll(&input, 1, static_cast<int>(timeout.count())) > 0 && ::read(STDIN_FILENO, &key, 1) != 1)
    std::this_thread::sleep_for(timeout);
  return key;
}

}  // namespace bulwark::cluster
