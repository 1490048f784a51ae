// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <optional>

#include "binary_protocol.hpp"
#include "bulwark/actors/relay.hpp"

namespace bulwark::child_processes {

/// Connects an isolated process to its parent. One thread at a time may receive. The rest is thread-safe.
class parent_link {
 public:
  explicit parent_link(int socket) : socket_{socket} {}

  /// Until this is called, frames cannot have content.
  void use_system(caf::actor_system& system);

  /// Fails if the content cannot be encoded.
  [[nodiscard]] caf::error send(process_frame frame);
  /// Sends a frame without content of the application, which can always be encoded.
  void notify(process_frame frame) { static_cast<void>(send(std::move(frame))); }
  /// Keeps the frame until the next one is sent, which saves the parent a wakeup.
  caf::error send_with_next(process_frame frame);

  [[nodiscard]] int socket() const { return socket_; }
  /// Waits for input. Returns false when the parent has closed it.
  bool read_frames();
  /// Delivers the answers that have been read, and returns the next other frame.
  [[nodiscard]] std::optional<process_frame> next_frame();

  /// Returns a handle that stands for an actor of the parent.
  [[nodiscard]] caf::actor handle_for(receiver_kind kind, const std::string& name);

  /// Sends all log lines of this process to the parent.
  void forward_log(std::uint8_t level);

 private:
  void forward(receiver_kind kind, const std::string& name, letter message);
  void deliver_answer(std::uint64_t id, caf::message content);

  const int socket_;
  std::atomic<caf::actor_system*> system_{nullptr};
  std::mutex write_mutex_;
  std::string output_;
  std::string input_;
  std::deque<process_frame> frames_;

  std::mutex requests_mutex_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, letter> requests_;
};

}  // namespace bulwark::child_processes
