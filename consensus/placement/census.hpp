// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <set>
#include <vector>

#include "bulwark/consensus/core/replica_options.hpp"

namespace bulwark::consensus::placement {

struct replica_summary {
  std::uint32_t leader = 0;  ///< This is 0 unless the replica follows a leader and reaches a majority.
  std::uint64_t round = 0;   ///< The round of that leader's ballot.
  bool votes = false;
  std::uint64_t applied = 0;
  std::uint64_t applied_earlier = 0;  ///< A follower has caught up if it has reached this slot of its leader.
  std::uint64_t snapshot_bytes = 0;   ///< This much of a snapshot has arrived.
  // Only the leader reports these two.
  std::uint64_t data_bytes = 0;
  std::uint64_t requests_per_second = 0;
};

/// Each node sends this to all others, periodically and when a leader changes.
struct node_summary {
  std::uint32_t node = 0;
  bool is_ready = false;                                ///< The node may take over leaderships and replicas.
  bool is_serving = false;                              ///< One of its groups has a leader.
  std::map<std::uint32_t, replica_summary> replicas{};  ///< The key is the partition.
};

inline constexpr duration summary_period = std::chrono::milliseconds{500};
inline constexpr duration summary_lifetime = 4 * summary_period;

/// Collects the summaries of the nodes, so that a node finds the partitions' leaders without the root group.
/// Its answers are hints: a wrong one delays a request, but breaks no guarantee.
class census {
 public:
  void add(node_summary summary, instant now);
  void expire(instant now);
  void forget(std::uint32_t node) { summaries_.erase(node); }

  [[nodiscard]] std::set<std::uint32_t> nodes() const;
  /// Both return null unless there is a recent summary.
  [[nodiscard]] const node_summary* find(std::uint32_t node) const;
  [[nodiscard]] const replica_summary* find(std::uint32_t node, std::uint32_t partition) const;

  /// Returns the highest partition of which some node runs a replica, or 0.
  [[nodiscard]] std::uint32_t highest_partition() const;
  /// Returns 0 if no node claims to lead.
  [[nodiscard]] std::uint32_t leader_of(std::uint32_t partition) const;
  /// Returns whether the node votes in the partition and keeps up with its leader.
  [[nodiscard]] bool is_in_sync(std::uint32_t node, std::uint32_t partition) const;
  /// Lists the nodes other than `self` that could lead the partition now.
  [[nodiscard]] std::vector<std::uint32_t> successors(std::uint32_t partition, std::uint32_t self) const;
  /// Returns the node that has applied most of the partition's log, or 0 if none has applied anything.
  [[nodiscard]] std::uint32_t most_advanced(std::uint32_t partition) const;

 private:
  struct entry {
    node_summary summary;
    instant received_at;
  };

  std::map<std::uint32_t, entry> summaries_;
};

}  // namespace bulwark::consensus::placement
