// SPDX-License-Identifier: BSD-3-Clause
#include "spawn_process.hpp"

#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <vector>

#include "bulwark/actors/errno_error.hpp"

namespace bulwark::cluster {

namespace {

constexpr int cannot_execute = 127;  // Shells use the same exit code.

/// A node leaves the message in its log, where the launcher looks for the cause.
[[noreturn]] void fail_in_child(const spawn_request& request, const char* message) {
  if (request.node) static_cast<void>(!::write(STDERR_FILENO, message, std::strlen(message)));
  ::_exit(cannot_execute);
}

/// Runs in the child. It must not allocate or take locks, because the parent may have other threads.
[[noreturn]] void execute_in_child(const spawn_request& request, char* const* argv, pid_t parent) {
  // A new group does not receive the terminal's Ctrl-C. The session stays the same, because the scheduler may
  // divide the CPU equally between sessions (autogroups).
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(cannot_execute);  // The parent died before prctl(): no signal will come.
  const int null = ::open("/dev/null", O_RDONLY);
  if (null < 0 || ::dup2(null, STDIN_FILENO) < 0 || ::dup2(request.output, STDOUT_FILENO) < 0 ||
      ::dup2(request.errors, STDERR_FILENO) < 0)
    fail_in_child(request, "bulwark: cannot set up the standard streams of a node\n");
  if (null > STDERR_FILENO) ::close(null);
  // Signals that the parent ignores would stay ignored after exec.
  ::signal(SIGPIPE, SIG_DFL);
  if (request.node) {
    for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGCHLD}) ::signal(signal, SIG_DFL);
    // Some descriptors of the parent, such as Asio's sockets, are not marked close-on-exec.
    ::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    for (const int fd : request.node->descriptors) ::fcntl(fd, F_SETFD, 0);
  }
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  if (request.node) {
    ::execve(request.program, argv, request.node->environment);
  } else {
    ::execvp(request.program, argv);
  }
  fail_in_child(request, "bulwark: cannot execute the program of a node\n");
}

/// This is a separate function so that its stack frame holds no objects that the child could modify.
[[gnu::noinline]] pid_t start_child(const spawn_request& request, char* const* argv, pid_t parent) {
  // With fork(), this thread would keep running while the child still shares its descriptors. Closing a
  // socket would then not remove it from epoll, and Asio would attribute its last events to another socket.
  const pid_t pid = ::vfork();
  if (pid == 0) execute_in_child(request, argv, parent);
  return pid;
}

}  // namespace

pid_t spawn_process(const spawn_request& request) {
  std::vector<char*> argv;
  argv.reserve(request.arguments.size() + 1);
  for (const auto& argument : request.arguments) argv.push_back(const_cast<char*>(argument.c_str()));
  argv.push_back(nullptr);
  const pid_t pid = start_child(request, argv.data(), ::getpid());
  if (pid < 0) throw_errno("cannot start a process");
  return pid;
}

}  // namespace bulwark::cluster
