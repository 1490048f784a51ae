// SPDX-License-Identifier: BSD-3-Clause
#include <utility>

#include "bulwark/kv/core/conversation.hpp"

/// How a conversation finds out where a pipeline ends, where that matters.
namespace bulwark::kv {

namespace {

using namespace std::chrono_literals;

/// Between two pieces that a client sends of one pipeline, a busy machine may let so much time pass.
constexpr auto pause_behind_pipeline = 50ms;

/// A single command that was refused is rarely the beginning of a pipeline, and its client wants to try
/// again.
constexpr auto pause_behind_command = 5ms;

/// A client that lacks no reply may send at any moment, also just as its connection closes. One that is at
/// work gets time for its next command, and then learns of the end together with the reply.
constexpr auto pause_of_idle_client = 300ms;

}  // namespace

/// What the client gets now could make it send more, which would look like a part of the same pipeline.
bool conversation::holds_back() const {
  return (refusal_ || ends_at_pause()) && awaiting_ == awaiting::nothing && !finished_ && !ends_soon_;
}

std::optional<std::chrono::milliseconds> conversation::pause_needed() const {
  if (!holds_back() || batch_ || !resumed_.empty() || buffered() > 0) return std::nullopt;
  if (ends_at_pause() && output_.empty()) return pause_of_idle_client;
  const bool one_command = refusal_ && refusal_->commands == 1 && !ends_at_pause();
  return one_command ? pause_behind_command : pause_behind_pipeline;
}

void conversation::paused() {
  if (!pause_needed()) return;
  refusal_.reset();
  finished_ = ends_at_pause();
}

/// Of much output only the last reply is held back: a client that waits for its replies lacks that.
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
