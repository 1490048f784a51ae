// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <caf/message.hpp>
#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/core/trace_context.hpp"

/// Defines what a supervised process and its parent tell each other. This header is internal and is not
/// installed.
namespace bulwark::child_processes {

inline constexpr std::size_t frame_bytes_max = 64u << 20;

enum class frame_kind : std::uint8_t {
  // Both directions
  message,  ///< The parent sends its next message only after `turn_ended`.
  answer,
  // To the process
  settings,  ///< A spare gets this frame in advance.
  start,
  resume,        ///< The actor continues after `turn_failed`, without a message that it has not begun.
  cancel,        ///< The stop token of a request is signalled.
  forget,        ///< Nobody waits for the answer any more.
  report_stack,  ///< The process is about to be killed.
  // To the parent
  ready,
  turn_began,  ///< The actor runs for a timer or an answer. The turn's end has the ID 0.
  turn_ended,
  turn_failed,  ///< A handler has thrown. The content is the error.
  exited,       ///< The actor has quit. The content is its reason, or is empty.
  log,
};

/// Says how the parent finds the receiver of a message from the process.
enum class receiver_kind : std::uint8_t { service, router, state, local, key, policy };

struct process_frame {
  frame_kind kind = frame_kind::message;
  std::uint64_t id = 0;
  caf::message content{};
  bool is_request = false;
  duration timeout{};  ///< This is zero for a request without a deadline.
  request_tracing::trace_context trace{};
  std::string text{};  ///< The name of the receiver, a log line, or the data of `settings` or `start`.
  std::string key{};   ///< The key of the receiver, or with `start` the ID of the child.
  receiver_kind receiver = receiver_kind::service;
  std::uint8_t log_level = 0;
  std::uint32_t cluster_version = 0;
  bool is_unreadable = false;  ///< The decoder has replaced the content with an error.
};

/// Translates between frames and the bytes of one process.
class process_protocol {
 public:
  virtual ~process_protocol() = default;

  /// Leaves `out` empty if the protocol has no such frame. Frames other than messages come from any thread.
  [[nodiscard]] virtual caf::error encode(process_frame frame, std::string& out) = 0;
  /// Decodes the beginning of the input. Returns the number of bytes used, or 0 if it needs more. Throws an
  /// exception for garbage, whose text must not quote the input.
  virtual std::size_t decode(std::string_view input, std::vector<process_frame>& frames) = 0;
};

}  // namespace bulwark::child_processes
