// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

#include "bulwark/actors/core/time.hpp"

/// Keys expire by log time. It is part of the replicated state, and never runs faster than the steady clocks
/// of the leaders. The wall clock is only used for conversion; docs/protocol.md#log-time explains why. All
/// times are in milliseconds.
namespace bulwark::kv {

/// The clock readings that the proposing node adds to a batch.
struct time_stamp {
  /// The incarnation of the proposer's state machine, or 0 if the batch is not stamped.
  std::uint64_t life = 0;
  std::uint64_t epoch = 0;   ///< The last epoch that the proposer had applied.
  std::int64_t time = 0;     ///< The proposer's estimate of the log time. It is never too high.
  std::int64_t wall = 0;     ///< The Unix time.
  std::uint32_t salt = 0;    ///< The seed for random choices.
  bool trusts_wall = false;  ///< Only the wall clock tells the proposer how long the log was idle.
};

/// A reign is a run of consecutive entries that one incarnation stamps. Its first entry sets the time. The
/// time then stands still until that incarnation has applied the entry, and afterwards advances with its
/// steady clock.
struct log_clock {
  /// Wall clock deviations up to this size are ignored, so that repeated reads of a key's expiry time agree.
  static constexpr std::int64_t wall_slack = 20;

  std::uint64_t life = 0;  ///< The incarnation whose clock drives the log time.
  /// The upper half counts the reigns. The lower half counts the entries of this reign while the time stands
  /// still, and is 0 once it advances. A replica that has applied part of an epoch therefore knows how time
  /// passes in the whole epoch.
  std::uint64_t epoch = 0;
  std::int64_t time = 0;
  std::int64_t wall_ahead = 0;  ///< The wall time minus `time`.

  /// Applies the stamp of an entry. `is_in_use` says whether any key has a deadline.
  void take(const time_stamp& stamp, bool is_in_use);

  /// Both conversions saturate instead of overflowing.
  [[nodiscard]] std::int64_t to_wall(std::int64_t log_time) const;
  [[nodiscard]] std::int64_t from_wall(std::int64_t since_1970) const;
};

struct clock_reading {
  instant steady{};
  std::int64_t wall = 0;
};

/// Estimates the log time between two entries at one replica. It is neither replicated nor thread-safe.
class clock_follower {
 public:
  /// While keys have deadlines, an entry is logged at least this often, because the estimates of the other
  /// replicas drift.
  static constexpr std::chrono::minutes silence_max{1};

  /// `life` identifies the incarnation. It must be unique and not 0.
  explicit clock_follower(std::uint64_t life) : life_{life} {}

  /// Records the state of the clock after the replica has applied an entry.
  void saw(const log_clock& clock, instant now);
  /// Called while the replica applies an entry that this incarnation requested, so the next clock state is
  /// known to be recent.
  void anchor() { is_answered_ = true; }

  /// Returns the best estimate, for reads. An estimate that is too high only sends them through the log.
  [[nodiscard]] std::int64_t reckon(const clock_reading& now) const;
  [[nodiscard]] time_stamp stamp(const clock_reading& now);
  /// Returns when an entry is due for a key that expires at `time`, which must not be centuries away.
  [[nodiscard]] instant when(std::int64_t time) const;

  [[nodiscard]] std::uint64_t life() const { return life_; }
  /// Returns false if the estimate is based on an entry that may have arrived long after it was stamped.
  [[nodiscard]] bool is_anchored() const { return is_anchored_; }

 private:
  [[nodiscard]] std::int64_t by_steady(instant now) const;
  /// Returns how much the local steady clock may have gained on the log time since the last entry.
  [[nodiscard]] duration drift_bound(instant now) const;

  std::uint64_t life_;
  log_clock seen_;
  instant seen_at_{};
  std::int64_t base_ = 0;  ///< A lower bound of the log time at the instant `zero_`.
  instant zero_{};
  std::uint32_t stamps_ = 0;
  bool is_answered_ = false;
  bool is_anchored_ = false;
  bool is_cold_ = true;  ///< The follower has never been anchored.
};

}  // namespace bulwark::kv
