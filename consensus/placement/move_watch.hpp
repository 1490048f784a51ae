// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <set>

#include "census.hpp"
#include "partition_map.hpp"

namespace bulwark::consensus::placement {

/// Gives each replica move a deadline, and remembers the targets that have missed one.
///
/// A move is overdue when its target has made no progress for a while, or has not caught up in a much longer
/// time. Both times double with each attempt to replace the same replica, so that a large partition on a slow
/// network does move in the end. Every node keeps a watch, so a new leader of the root does not start from
/// zero.
class move_watch {
 public:
  static constexpr duration stall_time_max = std::chrono::seconds{15};
  static constexpr duration move_time_max = std::chrono::minutes{10};
  static constexpr duration avoidance_time = std::chrono::minutes{2};

  void observe(const partition_map& map, const census& replicas, instant now);

  /// Lists the partitions whose moves should be cancelled.
  [[nodiscard]] std::set<std::uint32_t> overdue() const;
  /// Returns whether the node has recently missed a deadline as a target.
  [[nodiscard]] bool should_avoid(node_id node) const;

  /// Returns for how long the partition's replica has been moving, over all attempts.
  [[nodiscard]] duration age_of(std::uint32_t partition) const;
  /// Returns whether its move has made no progress for so long that an operator should know.
  [[nodiscard]] bool is_stuck(std::uint32_t partition) const;

 private:
  struct watched_move {
    node_id source{};
    instant first_began{};
    instant last_seen{};
    unsigned failed_attempts = 0;
    // These describe the current attempt.
    std::uint64_t assignment_version = 0;
    instant began{};
    std::pair<std::uint64_t, std::uint64_t> progress{};
    instant progress_at{};
    bool is_overdue = false;
  };

  void observe(watched_move& move, const assignment& target, const replica_summary* replica);

  std::map<std::uint32_t, watched_move> moves_;
  std::map<node_id, instant> avoided_until_;
  instant now_{};
};

}  // namespace bulwark::consensus::placement
