// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <map>
#include <utility>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/ids.hpp"

namespace bulwark::consensus::rows {

struct log_hold_limits {
  duration idle_max = std::chrono::seconds{30};
  /// The log may grow by this much, or by the size of the export if that is more.
  std::uint64_t growth_bytes = std::uint64_t{1} << 30;
};

/// Decides how long a sender keeps an export and the log after it. Without that log, a receiver would need a
/// newer snapshot as soon as it has the first. A receiver that is stuck or too slow must not fill the
/// sender's disk.
class log_hold {
 public:
  /// `applied_bytes` is a counter of all commands that the replica has applied.
  log_hold(const log_hold_limits& limits, std::uint64_t export_bytes, std::uint64_t applied_bytes,
           instant now)
      : idle_max_{limits.idle_max},
        applied_bytes_max_{applied_bytes + std::max(limits.growth_bytes, export_bytes)},
        last_progress_{now} {}

  void on_piece(node_id peer, std::uint64_t offset, instant now) {
    if (std::exchange(receivers_[peer].offset, offset) < offset) last_progress_ = now;
  }
  void on_log_read(node_id peer, slot first, instant now) {
    if (receivers_.contains(peer) && std::exchange(receivers_[peer].first, first) < first)
      last_progress_ = now;
  }

  [[nodiscard]] bool has_expired(std::uint64_t applied_bytes, instant now) const {
    return now - last_progress_ >= idle_max_ || applied_bytes > applied_bytes_max_;
  }

 private:
  struct progress {
    std::uint64_t offset = 0;
    slot first{};
  };

  duration idle_max_;
  std::uint64_t applied_bytes_max_;
  instant last_progress_;
  std::map<node_id, progress> receivers_;
};

}  // namespace bulwark::consensus::rows
