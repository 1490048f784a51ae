// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/topic_receiver.hpp"

#include <algorithm>

namespace bulwark::consensus::topics {

namespace {
constexpr std::size_t recent_positions_max = 32'768;
}

bool topic_receiver::accept(topic_batch& batch, instant now) {
  auto& known = streams_[batch.origin];
  bool has_gap = false;
  if (known.epoch != batch.epoch) {
    has_gap = known.epoch != 0 && !known.has_ended;
    known = {.epoch = batch.epoch};
  }
  // This node may have been paused while another broker came and went.
  has_gap = has_gap || (known.heard_at != instant{} && now >= known.heard_at + silence_timeout);
  has_gap = has_gap || batch.offset > known.offset || batch.timeouts != known.timeouts;
  const auto end = batch.offset + batch.messages.size();
  const auto repeated = std::clamp(known.offset, batch.offset, end) - batch.offset;
  batch.messages.erase(batch.messages.begin(),
                       batch.messages.begin() + static_cast<std::ptrdiff_t>(repeated));
  std::erase_if(batch.messages, [this](const publication& message) { return !is_new(message); });
  known.offset = std::max(known.offset, end);
  known.timeouts = batch.timeouts;
  known.has_ended = batch.is_last;
  known.heard_at = now;
  return has_gap;
}

bool topic_receiver::check_peers(const broker_list& brokers, instant now) {
  bool may_have_missed = false;
  for (const auto& [name, token] : brokers) {
    auto& known = streams_.try_emplace(name, stream{now}).first->second;
    const auto previous_token = std::exchange(known.token, token);
    if (previous_token == 0 || previous_token == token) continue;
    may_have_missed = may_have_missed || !known.has_ended;
    if (known.has_ended) known = {now, token};
  }
  for (auto next = streams_.begin(); next != streams_.end();) {
    const auto entry = next++;
    if (now < entry->second.heard_at + silence_timeout) continue;
    const bool is_listed = brokers.contains(entry->first);
    may_have_missed = may_have_missed || is_listed || !entry->second.has_ended;
    entry->second.heard_at = now;
    if (!is_listed) streams_.erase(entry);
  }
  return may_have_missed;
}

bool topic_receiver::is_new(const publication& message) {
  if (message.sender.empty()) return true;
  if (recent_positions_.size() >= recent_positions_max)
    older_positions_ = std::exchange(recent_positions_, {});
  const std::pair key{message.sender, message.topic};
  recent_positions_.insert(older_positions_.extract(key));
  auto& last = recent_positions_[key];
  if (message.position <= last) return false;
  last = message.position;
  return true;
}

}  // namespace bulwark::consensus::topics
