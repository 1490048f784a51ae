// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/log_clock.hpp"

#include <algorithm>
#include <cstdlib>
#include <limits>

namespace bulwark::kv {

namespace {

/// 35 000 years: sums of a few such do not overflow.
std::int64_t sane_time(std::int64_t time) { return std::clamp<std::int64_t>(time, 0, std::int64_t{1} << 50); }

std::int64_t saturated_sum(std::int64_t a, std::int64_t b) {
  std::int64_t sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  return b < 0 ? std::numeric_limits<std::int64_t>::min() : std::numeric_limits<std::int64_t>::max();
}

}  // namespace

void log_clock::take(const time_stamp& stamp, bool is_in_use) {
  const bool is_current = stamp.epoch == epoch;
  if (stamp.life == 0 || (stamp.life == life && !is_current)) return;
  const auto wall = sane_time(stamp.wall);
  auto then = sane_time(stamp.time);
  if (is_current) time = std::max(time, then);
  if (stamp.life != life) {
    if (stamp.trusts_wall) time = std::max(time, sane_time(from_wall(wall)));
    life = stamp.life;
    ++epoch;
    then = time;
  }
  // Both clocks are rounded down.
  if (!is_in_use || std::abs(wall - then - wall_ahead) > wall_slack) wall_ahead = wall - then + 1;
}

std::int64_t log_clock::to_wall(std::int64_t of_log) const { return saturated_sum(of_log, wall_ahead); }
std::int64_t log_clock::from_wall(std::int64_t since_1970) const {
  return saturated_sum(since_1970, -wall_ahead);
}

void clock_follower::saw(const log_clock& clock, instant now) {
  if (clock.epoch != seen_.epoch || clock.time > by_steady(now)) {
    base_ = clock.time;
    zero_ = now;
  }
  seen_ = clock;
  if (clock.life == life_) anchor();
}

std::int64_t clock_follower::by_steady(instant now) const {
  if (seen_.epoch == 0) return 0;
  return base_ + std::chrono::floor<std::chrono::milliseconds>(now - zero_).count();
}

std::int64_t clock_follower::reckon(const clock_reading& now) const {
  return is_anchored_ ? by_steady(now.steady) : std::max(by_steady(now.steady), seen_.from_wall(now.wall));
}

time_stamp clock_follower::stamp(const clock_reading& now) {
  return {life_, seen_.epoch, by_steady(now.steady), now.wall, ++stamps_, !is_anchored_};
}

}  // namespace bulwark::kv
