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

}  // namespace bulwark
