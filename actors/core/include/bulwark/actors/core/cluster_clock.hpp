// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// The time of day in Unix milliseconds. The three values differ only while half of the known clocks say one
/// thing and the other half another.
struct time_range {
  std::int64_t earliest_ms = 0;  ///< Only what has expired by this time may be forgotten.
  std::int64_t likely_ms = 0;
  std::int64_t latest_ms = 0;  ///< A retention must be counted from this time.

  [[nodiscard]] std::int64_t width_ms() const { return latest_ms - earliest_ms; }
};

/// Finds the time of day on which most nodes agree: the median of the local clock and those of the peers.
///
/// It extrapolates the peers' readings with the steady clock, so a jump of the local clock is outvoted at
/// once. A local clock that is close to the median is used as it is. The class is not thread-safe.
///
/// A node that starts while another is down knows too few clocks, and may see a tie. A peer that still
/// remembers a majority for its own clock then decides the likely time.
class cluster_clock {
 public:
  static constexpr std::chrono::milliseconds tolerance = std::chrono::seconds{5};
  /// A peer that has fallen silent keeps its vote for this long.
  static constexpr duration memory = std::chrono::minutes{10};

  void on_reading(std::uint32_t peer, std::int64_t unix_ms, instant now, bool is_confirmed = false);
  [[nodiscard]] time_range read(std::int64_t own_unix_ms, instant now);
  /// Returns whether the local clock belongs to a majority of at least three known clocks.
  [[nodiscard]] bool confirms(std::int64_t own_unix_ms, instant now);

 private:
  struct peer_clock {
    std::int64_t offset_ms = 0;  ///< The peer's time of day, less the local steady clock.
    instant heard_at{};
    std::optional<instant> set_back_at{};  ///< Since then, its readings have been behind `offset_ms`.
    bool is_confirmed = false;
  };

  /// Drops the peers that are forgotten, and sorts the others.
  void refresh(instant now);
  [[nodiscard]] bool is_confirmed_by_a_peer(std::int64_t time_ms, instant now) const;

  std::map<std::uint32_t, peer_clock> peers_;
  std::vector<std::int64_t> sorted_offsets_ms_;
  instant next_refresh_ = instant::max();
};

}  // namespace bulwark
