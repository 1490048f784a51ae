// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus {

/// Judges a replica's disk by the append that is in progress.
///
/// It goes by the due times of the replica's timers, not by the clock. A timer that arrives before the log's
/// reply proves that the disk took that long, whereas a late reply may only have waited in a full mailbox.
class append_watch {
 public:
  explicit append_watch(duration stall_after) : stall_after_{stall_after} {}

  void begin(std::size_t size, instant now) {
    began_ = proven_ = now;
    transfer_time_ = std::chrono::microseconds{size / bytes_per_microsecond_min};
  }
  /// A timer with this due time has arrived.
  void on_timer(instant due) { proven_ = std::max(proven_, due); }
  void end() {
    last_time_ = waited();
    began_.reset();
  }

  [[nodiscard]] std::optional<instant> began() const { return began_; }
  [[nodiscard]] duration waited() const { return began_ ? proven_ - *began_ : duration::zero(); }
  [[nodiscard]] bool is_slow() const { return began_ && proven_ >= slow_at(); }
  [[nodiscard]] bool is_stalled() const { return began_ && proven_ >= stalled_at(); }

  /// Returns when the next verdict is due.
  [[nodiscard]] instant next_deadline() const {
    if (!began_) return instant::max();
    return std::min(is_slow() ? instant::max() : slow_at(), is_stalled() ? instant::max() : stalled_at());
  }

 private:
  static constexpr duration slow_time = std::chrono::milliseconds{200};
  static constexpr std::size_t bytes_per_microsecond_min = 10;
  static constexpr int stall_factor_max = 10;

  [[nodiscard]] instant slow_at() const { return *began_ + slow_time + transfer_time_; }
  /// If all disks are slow, one of them must still lead. So a disk stalls only when it is slower than usual.
  [[nodiscard]] instant stalled_at() const {
    return *began_ + std::clamp(3 * last_time_, stall_after_, stall_factor_max * stall_after_) +
           transfer_time_;
  }

  duration stall_after_;
  std::optional<instant> began_;
  instant proven_{};
  duration transfer_time_{};
  duration last_time_{};
};

}  // namespace bulwark::consensus
