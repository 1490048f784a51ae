// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <span>
#include <string>
#include <vector>

#include "bulwark/actors/errno_error.hpp"

namespace bulwark {

/// A launcher that detaches leaves its working directory, and keeps the path in this environment variable.
inline constexpr const char* start_directory_variable = "BULWARK_START_DIRECTORY";

/// Lists all that a process inherits from its parent.
struct process_inheritance {
  char* const* environment;
  std::span<const int> descriptors;  ///< All others are closed, except the standard streams.
  bool searches_path = false;
  /// If this is the reading end of a pipe among `descriptors`, the kernel kills the process and its group
  /// when the writing end is closed. The process may then outlive the thread that has started it.
  int lifeline = -1;
};

struct spawn_request {
  const char* program;
  std::span<const std::string> arguments;  ///< The list starts with argv[0].
  int input = -1;                          ///< By default, the process reads /dev/null.
  int output;
  int errors;
  /// If this is null, the program is looked up in PATH, and inherits the environment, the descriptors and the
  /// ignored signals (except SIGPIPE) of this process.
  const process_inheritance* inherits = nullptr;
  const char* directory = nullptr;  ///< The process starts there if it can.
};

/// These functions run in the child. They must not allocate or take locks, because the parent may have other
/// threads.
namespace in_child {

inline constexpr int cannot_execute = 127;  // Shells use the same exit code.

/// The parent looks for the cause in the error output.
[[noreturn]] inline void fail(const spawn_request& request, const char* message) {
  const char* const cause = ::strerrordesc_np(errno);
  if (request.inherits)
    for (const char* text : {message, cause, " (", request.program, ")\n"})
      static_cast<void>(!::write(STDERR_FILENO, text, std::strlen(text)));
  ::_exit(cannot_execute);
}

inline void die_with_parent(const spawn_request& request, pid_t parent) {
  if (const int lifeline = request.inherits ? request.inherits->lifeline : -1; lifeline >= 0) {
    // This process has a copy of the writing end until exec, so it cannot miss the signal.
    ::fcntl(lifeline, F_SETSIG, SIGKILL);
    ::fcntl(lifeline, F_SETOWN, -::getpid());
    ::fcntl(lifeline, F_SETFL, O_ASYNC);
    return;
  }
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(cannot_execute);  // The parent died before prctl(): no signal will come.
}

[[noreturn]] inline void execute(const spawn_request& request, char* const* argv, pid_t parent) {
  // A new group does not receive the terminal's Ctrl-C. The session stays the same, because the scheduler may
  // divide the CPU equally between sessions (autogroups).
  ::setpgid(0, 0);
  die_with_parent(request, parent);
  const int input = request.input >= 0 ? request.input : ::open("/dev/null", O_RDONLY);
  if (input < 0 || ::dup2(input, STDIN_FILENO) < 0 || ::dup2(request.output, STDOUT_FILENO) < 0 ||
      ::dup2(request.errors, STDERR_FILENO) < 0)
    fail(request, "bulwark: cannot set up the standard streams: ");
  if (input > STDERR_FILENO) ::close(input);
  // Signals that the parent ignores would stay ignored after exec.
  ::signal(SIGPIPE, SIG_DFL);
  if (request.inherits) {
    for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGCHLD}) ::signal(signal, SIG_DFL);
    // Some descriptors of the parent, such as Asio's sockets, are not marked close-on-exec.
    ::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    for (const int fd : request.inherits->descriptors) ::fcntl(fd, F_SETFD, 0);
  }
  if (request.directory) static_cast<void>(!::chdir(request.directory));
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  if (!request.inherits) {
    ::execvp(request.program, argv);
  } else if (request.inherits->searches_path) {
    ::execvpe(request.program, argv, request.inherits->environment);
  } else {
    ::execve(request.program, argv, request.inherits->environment);
  }
  fail(request, "bulwark: cannot execute the program: ");
}

/// This is a separate function so that its stack frame holds no objects that the child could modify.
[[gnu::noinline]] inline pid_t start(const spawn_request& request, char* const* argv, pid_t parent) {
  // With fork(), this thread would keep running while the child still shares its descriptors. Closing a
  // socket would then not remove it from epoll, and Asio would attribute its last events to another socket.
  const pid_t pid = ::vfork();  // NOLINT(bugprone-unsafe-functions)
  if (pid == 0) execute(request, argv, parent);
  return pid;
}

}  // namespace in_child

/// Starts a program in its own process group. Unless it has a lifeline, the kernel kills it when the calling
/// thread exits. The caller must reap it; its exit code is 127 if the program cannot be executed.
/// Errors: throws std::system_error.
[[nodiscard]] inline pid_t spawn_process(const spawn_request& request) {
  std::vector<char*> argv;
  argv.reserve(request.arguments.size() + 1);
  for (const auto& argument : request.arguments) argv.push_back(const_cast<char*>(argument.c_str()));
  argv.push_back(nullptr);
  const pid_t pid = in_child::start(request, argv.data(), ::getpid());
  if (pid < 0) throw_errno("cannot start a process");
  return pid;
}

}  // namespace bulwark
