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
/// newer snapshot as soon as it has the first. A transfer that is stuck or too slow must not fill the
/// sender's disk.
class log_hold {
 public:
  /// `applied_bytes` is a counter of all commands that the replica has applied.
  log_hold(const log_hold_limits& limits, std::uint64_t applied_bytes, instant now)
      : limits_{limits}, first_applied_bytes_{applied_bytes}, last_progress_{now} {}

  /// `export_bytes` is what the sender has measured so far.
  void on_measured(std::uint64_t export_bytes, instant now) {
    if (std::exchange(export_bytes_, export_bytes) < export_bytes) last_progress_ = now;
  }
  void on_piece(node_id peer, std::uint64_t offset, instant now) {
    if (std::exchange(receivers_[peer].offset, offset) < offset) last_progress_ = now;
  }
  void on_log_read(node_id peer, slot first, instant now) {
    if (receivers_.contains(peer) && std::exchange(receivers_[peer].first, first) < first)
      last_progress_ = now;
  }

  [[nodiscard]] bool has_expired(std::uint64_t applied_bytes, instant now) const {
    return now - last_progress_ >= limits_.idle_max ||
           applied_bytes - first_applied_bytes_ > std::max(limits_.growth_bytes, export_bytes_);
  }

 private:
  struct progress {
    std::uint64_t offset = 0;
    slot first{};
  };

  log_hold_limits limits_;
  std::uint64_t first_applied_bytes_, export_bytes_ = 0;
  instant last_progress_;
  std::map<node_id, progress> receivers_;
};

}  // namespace bulwark::consensus::rows
