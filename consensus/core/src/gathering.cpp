// SPDX-License-Identifier: BSD-3-Clause
#include "gathering.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus {

bool gathering::holds(std::size_t waiting, std::size_t payload_bytes, instant now) const {
  return bets() && payload_bytes < bulk_bytes && (flying_ > 0 || (waiting < expected_ && now < until_));
}

instant gathering::ends(std::size_t waiting) const {
  return bets() && flying_ == 0 && waiting > 0 && waiting < expected_ ? until_ : instant::max();
}

void gathering::on_opened(std::size_t commands, instant now) {
  if (rest_left_ > 0)
    --rest_left_;
  else if (expected_ > 1)
    settle_bet(commands >= expected_ && now <= until_);
  expected_ = 0;
  flying_ = commands;
  opened_at_ = now;
}

void gathering::on_landed(std::size_t waiting, instant now) {
  if (flying_ == 0) return;
  expected_ = std::exchange(flying_, 0) + waiting;
  slot_takes_ += (std::min(now - opened_at_, wait_max_) - slot_takes_) / 4;
  until_ = now + std::min(2 * slot_takes_, wait_max_);
}

void gathering::settle_bet(bool won) {
  if (won) {
    if (++wins_ >= wins_to_forgive) rest_slots_ = 0;
    return;
  }
  wins_ = 0;
  rest_left_ = std::exchange(rest_slots_, std::clamp<std::size_t>(2 * rest_slots_, 1, rest_slots_max));
}

}  // namespace bulwark::consensus
