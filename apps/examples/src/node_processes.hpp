// SPDX-License-Identifier: BSD-3-Clause
// Runs the processes of cluster_service.cpp with a temporary directory and a free port. It does not use
// bulwark.
#pragma once

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>
#include <system_error>
#include <utility>

/// Each process runs `PROGRAM NODE FOLDER PORT` and is killed by the destructor. Throws std::system_error.
class node_processes {
 public:
  explicit node_processes(std::string program) : program_{std::move(program)} {
    // Binding without listening reserves the port: the kernel assigns it only to sockets that ask for it.
    const int on = 1;
    sockaddr_in address{
        .sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    socklen_t size = sizeof address;
    check(::setsockopt(reservation_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
          ::bind(reservation_, reinterpret_cast<sockaddr*>(&address), size) == 0 &&
          ::getsockname(reservation_, reinterpret_cast<sockaddr*>(&address), &size) == 0 &&
          ::mkdtemp(root_.data()));
    port_ = ntohs(address.sin_port);
  }
  node_processes(const node_processes&) = delete;
  node_processes& operator=(const node_processes&) = delete;
  ~node_processes() {
    for (const auto& [node, pid] : pids_) kill_and_wait(pid);
    ::close(reservation_);
    std::error_code ignored;
    std::filesystem::remove_all(root_, ignored);
  }

  [[nodiscard]] std::filesystem::path root() const { return root_; }
  [[nodiscard]] std::uint16_t port() const { return port_; }

  void start(std::uint32_t node) {
    if (const auto previous = pids_.extract(node)) kill_and_wait(previous.mapped());
    const auto number = std::to_string(node), port = std::to_string(port_),
               log = root_ + '/' + number + ".log";
    const auto pid = ::fork();
    check(pid >= 0);
    if (pid > 0) {
      pids_[node] = pid;
      return;
    }
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const int output = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) ::dup2(output, stream);
    ::execl(program_.c_str(), program_.c_str(), number.c_str(), root_.c_str(), port.c_str(), nullptr);
    ::_exit(127);
  }

  void signal(std::uint32_t node, int signal_number) const { ::kill(pids_.at(node), signal_number); }

 private:
  static void check(bool succeeded) {
    if (!succeeded) throw std::system_error{errno, std::generic_category(), "cannot start nodes"};
  }
  static void kill_and_wait(pid_t pid) {
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
  }

  const std::string program_;
  std::string root_ = std::filesystem::temp_directory_path() / "bulwark-example-XXXXXX";
  const int reservation_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::uint16_t port_ = 0;
  std::map<std::uint32_t, pid_t> pids_;
};
