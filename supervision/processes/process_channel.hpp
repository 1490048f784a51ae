// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <mutex>

#include "bulwark/supervision/process_options.hpp"
#include "bulwark/supervision/process_protocol.hpp"
#include "worker_process.hpp"

namespace bulwark::child_processes {

/// Exchanges frames with one process, logs its output, and kills it if it breaks a limit or the protocol.
/// Limits apply in real time. send() and kill() are thread-safe.
class process_channel {
 public:
  /// The limits are checked this often while the process works.
  static constexpr std::chrono::milliseconds check_period{10};

  process_channel(std::string label, std::unique_ptr<worker_process> process,
                  std::unique_ptr<process_protocol> protocol, const process_options& limits);

  /// Fails if the content cannot be encoded.
  [[nodiscard]] caf::error send(process_frame frame);
  /// Sends a frame without content of the application, which can always be encoded.
  void notify(process_frame frame) { static_cast<void>(send(std::move(frame))); }
  void kill() const { process_->kill(); }
  /// Kills the process and its group, and waits for that.
  void reap() { process_->reap(); }
  /// The process then has one time limit to exit.
  void ask_to_exit();

  /// Waits at most for `timeout`. Returns the frames that have arrived, except for log lines.
  [[nodiscard]] std::vector<process_frame> receive(std::chrono::milliseconds timeout);
  [[nodiscard]] int events() const { return process_->events(); }

  /// Returns whether the process is starting or exiting, or owes the end of a turn.
  [[nodiscard]] bool is_busy() const {
    return !is_ready_ || is_handling_message_ || is_in_own_turn_ || process_->has_closed_socket();
  }
  [[nodiscard]] bool is_handling_message() const { return is_handling_message_; }
  [[nodiscard]] bool is_ready() const { return is_ready_; }
  [[nodiscard]] bool has_ended() const { return process_->has_exited() || !violation_.empty(); }

  /// After the end or a failed turn, returns whether the process is known not to have begun the last message.
  [[nodiscard]] bool has_missed_message() const { return is_handling_message_ && is_in_own_turn_; }
  /// After the end, returns whether the process has died before it had read all of the last message.
  [[nodiscard]] bool has_left_message_unread();
  /// Returns the crash report. Call it once, after the end.
  [[nodiscard]] std::string explain_end();

 private:
  void decode(std::vector<process_frame>& frames);
  void track_turns(const process_frame& frame);
  void log_output();
  void check_limits();
  void kill_for(std::string violation);

  const std::string label_;
  const std::unique_ptr<worker_process> process_;
  const std::unique_ptr<process_protocol> protocol_;
  const process_options limits_;
  bool is_ready_ = false;
  bool is_handling_message_ = false;
  bool is_in_own_turn_ = false;
  bool is_stopping_ = false;
  std::mutex send_mutex_;
  bool was_message_sent_last_ = false;
  instant measured_until_ = std::chrono::steady_clock::now();
  duration busy_for_{};
  duration closed_for_{};
  instant next_memory_check_{};
  std::string violation_;
  std::string last_line_;  ///< It is kept only during the start, when it cannot quote a message.
};

}  // namespace bulwark::child_processes
