// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

#include "bulwark/actors/core/time.hpp"

/// The time by which keys end. It is part of the replicated state, and never runs faster than the steady
/// clocks of those who lead; the time of day only translates. docs/protocol.md#the-time-of-the-log says why.
/// All times are milliseconds.
namespace bulwark::kv {

/// What the node that proposes a batch says of the time.
struct time_stamp {
  std::uint64_t life = 0;    ///< of its machine; 0: nobody has stamped it
  std::uint64_t epoch = 0;   ///< that it had applied
  std::int64_t time = 0;     ///< of the log by now, as it reckons; never ahead of the truth
  std::int64_t wall = 0;     ///< since 1970
  std::uint32_t salt = 0;    ///< for what is to be random
  bool trusts_wall = false;  ///< it has no other way to know how long the log has stood still
};

/// Within an epoch the time is that of one steady clock.
struct log_clock {
  /// The time of day must be off by more before it is followed, so that the end of a key reads the same
  /// twice.
  static constexpr std::int64_t wall_slack = 20;

  std::uint64_t life = 0;  ///< whose clock that is
  std::uint64_t epoch = 0;
  std::int64_t time = 0;
  std::int64_t wall_ahead = 0;  ///< the time of day less `time`

  /// `is_in_use`: some key has a deadline.
  void take(const time_stamp& stamp, bool is_in_use);

  /// Both saturate.
  [[nodiscard]] std::int64_t to_wall(std::int64_t of_log) const;
  [[nodiscard]] std::int64_t from_wall(std::int64_t since_1970) const;
};

struct clock_reading {
  instant steady{};
  std::int64_t wall = 0;
};

/// What one replica makes of the time between two entries. Not replicated; not thread-safe.
class clock_follower {
 public:
  /// `life` is not 0, and that of no other.
  explicit clock_follower(std::uint64_t life) : life_{life} {}

  /// The replica has applied the log up to there.
  void saw(const log_clock& clock, instant now);
  /// It has applied an entry that was stamped or asked for in this life: what it has seen is not of long ago.
  void anchor() { is_anchored_ = true; }

  [[nodiscard]] std::int64_t reckon(const clock_reading& now) const;
  [[nodiscard]] time_stamp stamp(const clock_reading& now);
  /// When it will reckon that time, which must not lie centuries ahead.
  [[nodiscard]] instant when(std::int64_t time) const {
    return zero_ + std::chrono::milliseconds{time - base_};
  }

  [[nodiscard]] std::uint64_t life() const { return life_; }
  [[nodiscard]] bool is_anchored() const { return is_anchored_; }

 private:
  [[nodiscard]] std::int64_t by_steady(instant now) const;

  std::uint64_t life_;
  log_clock seen_;
  std::int64_t base_ = 0;  ///< the time was at least that ...
  instant zero_{};         ///< ... then
  std::uint32_t stamps_ = 0;
  bool is_anchored_ = false;
};

}  // namespace bulwark::kv
