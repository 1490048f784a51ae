// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>

namespace bulwark::consensus::workflows {

/// A running workflow checks its job at the ages of 1, 2, 4 and more minutes, and later about once an hour.
/// The time does not change with each message, so a message without an effect needs no save.
inline std::int64_t next_run_check_ms(std::int64_t started_ms, std::int64_t now_ms) {
  constexpr std::int64_t minute_ms = 60'000;
  constexpr std::uint64_t interval_max = 64;
  const auto minutes = static_cast<std::uint64_t>(std::max<std::int64_t>(now_ms - started_ms, 0) / minute_ms);
  const auto due =
      minutes < interval_max ? std::bit_ceil(minutes + 1) : (minutes / interval_max + 1) * interval_max;
  return started_ms + static_cast<std::int64_t>(due) * minute_ms;
}

/// Returns how long a workflow stays paused if its code has not matched its journal this often before.
inline std::int64_t mismatch_delay_ms(std::uint32_t mismatches) {
  constexpr std::int64_t first_delay_ms = 5000;
  constexpr std::uint32_t doublings_max = 6;
  return first_delay_ms << std::min(mismatches, doublings_max);
}

}  // namespace bulwark::consensus::workflows
