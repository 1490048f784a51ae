// SPDX-License-Identifier: BSD-3-Clause
#include "gathering.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus {

bool gathering::holds(std::size_t waiting, std::size_t payload_bytes, instant now) const {
  return is_active() && payload_bytes < bulk_bytes &&
         (in_flight_ > 0 || (waiting < expected_ && now < deadline_));
}

instant gathering::deadline(std::size_t waiting) const {
  return is_active() && in_flight_ == 0 && waiting > 0 && waiting < expected_ ? deadline_ : instant::max();
}

void gathering::on_opened(std::size_t commands, instant now) {
  if (backoff_left_ > 0)
    --backoff_left_;
  else if (expected_ > 1)
    record_outcome(commands >= expected_ && now <= deadline_);
  expected_ = 0;
  in_flight_ = commands;
  opened_at_ = now;
}

void gathering::on_idle(std::size_t waiting, instant now) {
  if (in_flight_ == 0) return;
  expected_ = std::exchange(in_flight_, 0) + waiting;
  slot_latency_ += (std::min(now - opened_at_, wait_max_) - slot_latency_) / 4;
  deadline_ = now + std::min(2 * slot_latency_, wait_max_);
}

void gathering::record_outcome(bool is_hit) {
  if (is_hit) {
    if (++hits_ >= hits_to_reset) backoff_slots_ = 0;
    return;
  }
  hits_ = 0;
  backoff_left_ =
      std::exchange(backoff_slots_, std::clamp<std::size_t>(2 * backoff_slots_, 1, backoff_slots_max));
}

}  // namespace bulwark::consensus
