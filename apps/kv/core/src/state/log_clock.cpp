// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/log_clock.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace bulwark::kv {

namespace {

/// Limits a time to 35 000 years, so that the sum of a few times cannot overflow.
std::int64_t sane_time(std::int64_t time) { return std::clamp<std::int64_t>(time, 0, std::int64_t{1} << 50); }

std::int64_t saturated_sum(std::int64_t a, std::int64_t b) {
  std::int64_t sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  return b < 0 ? std::numeric_limits<std::int64_t>::min() : std::numeric_limits<std::int64_t>::max();
}

constexpr std::uint64_t one_reign = std::uint64_t{1} << 32;

/// Returns the epoch of the same reign in which the time advances.
std::uint64_t reign_of(std::uint64_t epoch) { return epoch - epoch % one_reign; }

}  // namespace

void log_clock::take(const time_stamp& stamp, bool is_in_use) {
  if (stamp.life == 0) return;
  const bool takes_over = stamp.life != life;
  // Any other stamp is based on an outdated clock, and keys may since have been set at an earlier log time.
  const bool is_valid = takes_over ? stamp.epoch == epoch : reign_of(stamp.epoch) == reign_of(epoch);
  const auto wall = sane_time(stamp.wall);
  auto proposed = is_valid ? sane_time(stamp.time) : -1;
  if (takes_over && stamp.trusts_wall) proposed = std::max(proposed, sane_time(from_wall(wall - wall_slack)));
  const bool is_latest = proposed >= time;
  time = std::max(time, proposed);

  life = stamp.life;
  if (takes_over)
    epoch = reign_of(epoch) + one_reign + 1;
  else if (is_valid)
    epoch = reign_of(epoch);
  else if (epoch != reign_of(epoch))
    ++epoch;

  // Both clocks are rounded down. A stamp that may be older than other stamps must not make a cold start
  // count from before them.
  const auto deviation = wall - time + 1 - wall_ahead;
  if (!is_in_use || deviation > wall_slack || (is_latest && deviation < -wall_slack)) wall_ahead += deviation;
}

std::int64_t log_clock::to_wall(std::int64_t log_time) const { return saturated_sum(log_time, wall_ahead); }
std::int64_t log_clock::from_wall(std::int64_t since_1970) const {
  return saturated_sum(since_1970, -wall_ahead);
}

void clock_follower::saw(const log_clock& clock, instant now) {
  const bool is_own = clock.life == life_;
  const bool is_continuous =
      is_own ? reign_of(clock.epoch) == reign_of(seen_.epoch) : clock.epoch == seen_.epoch;
  // A late entry does not set the estimate back, but a fast local clock must not make it run ahead.
  zero_ += drift_bound(now);
  if (!is_continuous || seen_.epoch == 0 || clock.time > by_steady(now)) {
    base_ = clock.time;
    zero_ = now;
  }
  seen_ = clock;
  seen_at_ = now;
  is_anchored_ = std::exchange(is_answered_, false) || is_own || (is_anchored_ && is_continuous);
  is_cold_ = is_cold_ && !is_anchored_;
}

std::int64_t clock_follower::by_steady(instant now) const {
  if (seen_.epoch == 0) return 0;
  return base_ + std::chrono::floor<std::chrono::milliseconds>(now - zero_).count();
}

/// A clock that is being slewed is off by a few percent, but only briefly.
duration clock_follower::drift_bound(instant now) const {
  if (seen_.life == life_) return {};
  const auto passed = now - seen_at_;
  return std::min<duration>(passed, std::chrono::seconds{1}) / 16 + passed / 1024;
}

std::int64_t clock_follower::reckon(const clock_reading& now) const {
  return is_cold_ ? std::max(by_steady(now.steady), seen_.from_wall(now.wall)) : by_steady(now.steady);
}

time_stamp clock_follower::stamp(const clock_reading& now) {
  return {life_, seen_.epoch, by_steady(now.steady - drift_bound(now.steady)), now.wall, ++stamps_, is_cold_};
}

instant clock_follower::when(std::int64_t time) const {
  return std::min(zero_ + std::chrono::milliseconds{time - base_}, seen_at_ + silence_max);
}

}  // namespace bulwark::kv
