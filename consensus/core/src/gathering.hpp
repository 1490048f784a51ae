// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus {

/// Adaptive batching: decides whether a leader delays its next slot for the clients that it has just
/// answered. See docs/protocol.md#batching.
///
/// Clients that wait for each reply split into alternating groups, so that every write waits for two syncs.
/// If the leader waits for their next requests, one slot serves them all. The wait is a miss if they do not
/// return within twice the latency of a slot. Slots then open without delay for a backoff period, which
/// doubles with each miss. Independent writes produce ever larger slots, and so cause a miss within a few
/// slots. So do bulk writes: their bytes take longer than a sync, and alternating groups keep the disk and
/// the processors busy at the same time.
///
/// Source: Iyer and Druschel, "Anticipatory scheduling" (2001), which applies the idea to disks
/// Bounds: A command waits for the slots in flight, and then for at most `wait_max`.
class gathering {
 public:
  static constexpr std::size_t backoff_slots_max = 1024;
  static constexpr std::size_t hits_to_reset = 8;       ///< This many hits in a row reset the backoff.
  static constexpr std::size_t bulk_bytes = 96u << 10;  ///< A batch of this size is not delayed.

  /// A `wait_max` of 0 disables all delays.
  explicit gathering(duration wait_max) : wait_max_{wait_max} {}

  /// Returns whether the `waiting` commands, with `payload_bytes` in total, should keep waiting.
  [[nodiscard]] bool holds(std::size_t waiting, std::size_t payload_bytes, instant now) const;
  /// Returns when the delay ends if no further command arrives, or instant::max() if no timer is needed.
  [[nodiscard]] instant deadline(std::size_t waiting) const;

  /// Called when a slot is opened with this number of commands.
  void on_opened(std::size_t commands, instant now);
  /// Called when no slot is in flight. Repeated calls have no effect.
  void on_idle(std::size_t waiting, instant now);

 private:
  [[nodiscard]] bool is_active() const { return wait_max_ > duration{0} && backoff_left_ == 0; }
  void record_outcome(bool is_hit);

  duration wait_max_;
  std::size_t in_flight_ = 0;  ///< Counts the commands of the newest slot while it is in flight.
  std::size_t expected_ = 0;   ///< Counts those commands plus the ones waiting when it was chosen.
  instant opened_at_{};
  instant deadline_{};
  duration slot_latency_{};  ///< This is a moving average.
  std::size_t backoff_slots_ = 0, backoff_left_ = 0, hits_ = 0;
};

}  // namespace bulwark::consensus
