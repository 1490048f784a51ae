// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus::keys {

/// Decides how long parked requests wait before the next lookup of the shards' owners. The pause grows with
/// the number of requests that the last lookup rerouted, and with the time for which requests have been
/// waiting.
class reroute_pace {
 public:
  [[nodiscard]] duration next_pause(instant now) {
    if (now - std::exchange(last_parked_at_, now) > 4 * backoff_max) parked_since_ = now;
    return pause_min + rerouted_ * pause_per_request +
           std::min((now - parked_since_) / backoff_divisor, backoff_max) +
           std::min(return_pause_factor * std::exchange(slowest_return_, {}), return_pause_max);
  }

  void on_rerouted(std::ptrdiff_t requests) { rerouted_ = requests; }

  /// Requests that keep coming back, and do so slowly, are filling a link. A longer pause then leaves most of
  /// its time to the log, which their host needs before it can take them.
  void on_returned(std::uint32_t returns, duration round_trip) {
    if (returns >= returns_before_pause && round_trip > slow_return)
      slowest_return_ = std::max(slowest_return_, round_trip);
  }

 private:
  static constexpr duration pause_min = std::chrono::milliseconds{10};
  static constexpr duration pause_per_request = std::chrono::microseconds{10};
  static constexpr duration backoff_max = std::chrono::milliseconds{100};
  static constexpr int backoff_divisor = 32;
  static constexpr std::uint32_t returns_before_pause = 3;
  static constexpr duration slow_return = std::chrono::milliseconds{20};
  static constexpr duration return_pause_max = std::chrono::seconds{1};
  static constexpr int return_pause_factor = 8;

  std::ptrdiff_t rerouted_ = 0;
  duration slowest_return_{};
  instant parked_since_{}, last_parked_at_{};
};

}  // namespace bulwark::consensus::keys
