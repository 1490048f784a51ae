// SPDX-License-Identifier: BSD-3-Clause
#include <utility>

#include "bulwark/kv/core/conversation.hpp"

/// This file detects the end of a pipeline by a pause in the client's input.
namespace bulwark::kv {

namespace {

using namespace std::chrono_literals;

/// On a busy host, this much time may pass between two pieces of one pipeline.
constexpr auto pause_after_pipeline = 50ms;

/// A single rejected command is rarely the start of a pipeline, and its client wants to retry soon.
constexpr auto pause_after_command = 5ms;

/// A client that awaits no reply may send at any moment, even while its connection closes. An active client
/// gets time to send its next command, and then sees the close together with the reply.
constexpr auto pause_of_idle_client = 300ms;

}  // namespace

/// A reply could make the client send more commands, which would look like part of the same pipeline.
bool conversation::holds_back() const {
  return (refusal_ || ends_at_pause()) && awaiting_ == awaiting::nothing && !finished_ && !ends_soon_;
}

std::optional<std::chrono::milliseconds> conversation::pause_needed() const {
  if (!holds_back() || batch_ || !resumed_.empty() || buffered() > 0) return std::nullopt;
  if (ends_at_pause() && output_.empty()) return pause_of_idle_client;
  const bool one_command = refusal_ && refusal_->commands == 1 && !ends_at_pause();
  return one_command ? pause_after_command : pause_after_pipeline;
}

void conversation::paused() {
  if (!pause_needed()) return;
  refusal_.reset();
  finished_ = ends_at_pause();
}

/// If the output is large, only the last reply is held back. That is enough to keep the client waiting.
std::size_t conversation::ready_output() const {
  if (!holds_back()) return output_.size();
  return output_.size() > limits_.output_bytes_step ? last_reply_ : 0;
}

std::string conversation::take_output() {
  const auto ready = ready_output();
  if (ready == output_.size()) {
    last_reply_ = 0;
    return std::exchange(output_, {});
  }
  auto result = output_.substr(0, ready);
  output_.erase(0, ready);
  last_reply_ -= ready;
  return result;
}

}  // namespace bulwark::kv
