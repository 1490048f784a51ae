// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/types.h>

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "bulwark/actors/unique_fd.hpp"

namespace bulwark::child_processes {

/// An isolated process finds its socket, its crash record and the ID of its parent in this variable.
inline constexpr const char* isolation_variable = "BULWARK_ISOLATED";

struct process_command {
  std::vector<std::string> arguments;
  /// The process runs this executable. Any other program has the socket as its standard input and output.
  bool is_own_executable = false;
  std::string greeting{};  ///< This is sent as soon as the process exists.
};

/// Owns a child process, its process group and its descriptors. The process cannot block any function but
/// wait(). send() and kill() are thread-safe.
class worker_process {
 public:
  /// Throws std::system_error.
  explicit worker_process(const process_command& command);
  worker_process(const worker_process&) = delete;
  worker_process& operator=(const worker_process&) = delete;
  ~worker_process() { reap(); }

  void send(std::string_view bytes);
  /// The process then reads the end of its input.
  void close_input() const;
  void kill() const;

  /// Waits until something happens, and adds to `received` and `printed`.
  void wait(std::chrono::milliseconds timeout);
  /// This descriptor is readable while wait() would not block.
  [[nodiscard]] int events() const { return events_.get(); }

  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] bool has_exited() const { return has_exited_; }
  [[nodiscard]] bool has_closed_socket() const { return has_closed_socket_; }
  /// Returns whether the process has exited without reading the last bytes that were sent.
  [[nodiscard]] bool has_left_input_unread();
  [[nodiscard]] std::uint64_t memory_bytes() const;
  [[nodiscard]] int crash_record() const { return crash_record_.get(); }

  /// Kills what is left of the process group. The first call returns text such as "exited with code 3".
  std::string reap();

  std::string received;
  std::string printed;  ///< The error output, and of an isolated process also the standard output.

 private:
  void watch(int operation, int descriptor, std::uint32_t events) const;
  /// These two return whether there may be more to read.
  bool read_socket();
  bool read_output();
  void flush();  ///< The caller holds the mutex.

  pid_t pid_ = 0;
  unique_fd pidfd_, socket_, output_, lifeline_, crash_record_, events_;
  bool has_exited_ = false;
  bool has_closed_socket_ = false;
  bool was_reset_ = false;
  bool is_reaped_ = false;

  std::mutex mutex_;
  std::string unsent_;
  std::size_t sent_bytes_ = 0;  ///< This part of unsent_ has been written.
  bool awaits_room_ = false;
};

/// Starts the processes of one command, and keeps a spare. This class is thread-safe.
class process_source {
 public:
  explicit process_source(process_command command) : command_{std::move(command)} {}

  /// Throws std::system_error.
  [[nodiscard]] std::unique_ptr<worker_process> take();
  void start_spare();
  void stop_spare();

 private:
  const process_command command_;
  std::mutex mutex_;
  std::unique_ptr<worker_process> spare_;
};

}  // namespace bulwark::child_processes
