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

/// The entries that one life stamps in a row are a reign. Its first entry sets the time, which then stands
/// until that life has applied the entry, and from there runs with its steady clock.
struct log_clock {
  /// The time of day must be off by more before it is followed, so that the end of a key reads the same
  /// twice.
  static constexpr std::int64_t wall_slack = 20;

  std::uint64_t life = 0;  ///< whose clock that is
  /// The upper half counts the reigns. The lower half counts the entries of this one while the time stands,
  /// and is 0 once it runs. So whoever has applied some of an epoch knows how the time goes in all of it.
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
  /// While keys have deadlines the log is not silent for longer, since what others reckon grows doubtful.
  static constexpr std::chrono::minutes silence_max{1};

  /// `life` is not 0, and that of no other.
  explicit clock_follower(std::uint64_t life) : life_{life} {}

  /// The replica has applied the log up to there.
  void saw(const log_clock& clock, instant now);
  /// It is applying an entry that was asked for in this life: what it sees next is not of long ago.
  void anchor() { is_answered_ = true; }

  /// The best guess, for reads: one that is ahead only sends them through the log.
  [[nodiscard]] std::int64_t reckon(const clock_reading& now) const;
  [[nodiscard]] time_stamp stamp(const clock_reading& now);
  /// When an entry is due if a key ends at that time, which must not lie centuries ahead.
  [[nodiscard]] instant when(std::int64_t time) const;

  [[nodiscard]] std::uint64_t life() const { return life_; }
  /// False if what it goes by may have reached it long after it was stamped.
  [[nodiscard]] bool is_anchored() const { return is_anchored_; }

 private:
  [[nodiscard]] std::int64_t by_steady(instant now) const;
  /// What its steady clock may have gained on that of the log since the last entry.
  [[nodiscard]] duration doubt(instant now) const;

  std::uint64_t life_;
  log_clock seen_;
  instant seen_at_{};
  std::int64_t base_ = 0;  ///< the time was at least that ...
  instant zero_{};         ///< ... then
  std::uint32_t stamps_ = 0;
  bool is_answered_ = false;
  bool is_anchored_ = false;
  bool is_cold_ = true;  ///< it has never been anchored
};

}  // namespace bulwark::kv
