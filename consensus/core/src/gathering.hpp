// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus {

/// Decides whether a leader waits with its next slot for the clients that it has just answered.
///
/// Clients that each wait for their answer fall into groups that take turns, so that everybody waits for two
/// syncs. If the leader waits until they are back, one slot serves all. That is a bet: it is lost if they are
/// not back in twice the time that a slot takes. Then slots open at once for a while, which doubles with each
/// loss. Writes that come at their own pace make ever larger slots, and so lose it within a few. So
/// do clients that write in bulk: their bytes take longer than a sync, and groups that take turns keep the
/// disk and the processors busy at once.
///
/// Source: Iyer and Druschel, "Anticipatory scheduling" (2001), for the like with disks
/// Bounds: a command waits for the slots in flight, and `wait_max` behind them
class gathering {
 public:
  static constexpr std::size_t rest_slots_max = 1024;
  static constexpr std::size_t wins_to_forgive = 8;     ///< in a row, for a rest to be short again
  static constexpr std::size_t bulk_bytes = 96u << 10;  ///< so many are not held

  /// With `wait_max` 0 nothing is held.
  explicit gathering(duration wait_max) : wait_max_{wait_max} {}

  /// Whether so many commands that wait, of so many bytes, are to wait on.
  [[nodiscard]] bool holds(std::size_t waiting, std::size_t payload_bytes, instant now) const;
  /// When they are not held any more, although no other comes.
  [[nodiscard]] instant ends(std::size_t waiting) const;

  /// So many commands went into a slot.
  void on_opened(std::size_t commands, instant now);
  /// No slot is in flight. Said again, it changes nothing.
  void on_landed(std::size_t waiting, instant now);

 private:
  [[nodiscard]] bool bets() const { return wait_max_ > duration{0} && rest_left_ == 0; }
  void settle_bet(bool won);

  duration wait_max_;
  std::size_t flying_ = 0;    ///< commands of the slot that was opened last, while it is in flight
  std::size_t expected_ = 0;  ///< those, and those that waited when it landed
  instant opened_at_{};
  instant until_{};
  duration slot_takes_{};  ///< smoothed
  std::size_t rest_slots_ = 0, rest_left_ = 0, wins_ = 0;
};

}  // namespace bulwark::consensus
