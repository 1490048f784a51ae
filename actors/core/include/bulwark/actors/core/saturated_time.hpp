// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>

#include "bulwark/actors/core/time.hpp"

/// Converts the durations of users. The implicit conversion to nanoseconds overflows at 292 years, and often
/// gives a negative result.
namespace bulwark {

/// The last second of the year 9999, in Unix milliseconds. RFC 3339 has no later time.
inline constexpr std::int64_t latest_time_ms = 253'402'300'799'000;

/// Rounds up to milliseconds, and limits the result to the range from 0 to latest_time_ms.
template <class Rep, class Period>
[[nodiscard]] constexpr std::int64_t saturated_ms(std::chrono::duration<Rep, Period> length) {
  const auto approximate_ms = std::chrono::duration<double, std::milli>{length}.count();
  if (approximate_ms >= static_cast<double>(latest_time_ms)) return latest_time_ms;
  return approximate_ms > 0 ? std::chrono::ceil<std::chrono::milliseconds>(length).count() : 0;
}

/// Works like saturated_ms(), but limits the result to duration::max().
template <class Rep, class Period>
[[nodiscard]] constexpr duration saturated_duration(std::chrono::duration<Rep, Period> length) {
  const std::chrono::milliseconds rounded{saturated_ms(length)};
  return rounded > std::chrono::floor<std::chrono::milliseconds>(duration::max()) ? duration::max() : rounded;
}

/// A duration that any unit converts to without overflow. It stops at about 292 years, in either direction.
struct saturating_duration : duration {
  constexpr saturating_duration() : duration{duration::zero()} {}

  template <class Rep, class Period>
  constexpr saturating_duration(std::chrono::duration<Rep, Period> length)  // NOLINT(*-explicit-*)
      : duration{duration::max()} {
    constexpr double seconds_max = 9.2e9;
    const auto seconds = std::chrono::duration<double>{length}.count();
    duration& value = *this;
    if (seconds < seconds_max)
      value = seconds > -seconds_max ? std::chrono::duration_cast<duration>(length) : -duration::max();
  }
};

/// A time of day that any unit converts to without overflow. It stops in the years 1677 and 2262.
struct saturating_time : std::chrono::system_clock::time_point {
  constexpr saturating_time() = default;
  explicit constexpr saturating_time(saturating_duration since_1970)
      : std::chrono::system_clock::time_point{since_1970} {}

  template <class Unit>
  constexpr saturating_time(std::chrono::sys_time<Unit> time)  // NOLINT(*-explicit-*)
      : saturating_time{saturating_duration{time.time_since_epoch()}} {}
};

}  // namespace bulwark
