// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "bulwark/consensus/core/ids.hpp"
#include "shard_layout.hpp"

namespace bulwark::consensus::placement {

/// Assigns a replica of a partition to a node. A node that gets the same partition again gets a new
/// assignment.
struct assignment {
  node_id node{};
  std::uint64_t version = 0;  ///< The version of the map that introduced the assignment.
  disk_id disk{};             ///< The ID that the node has registered for its replica, or none.

  friend bool operator==(const assignment&, const assignment&) = default;
};

/// A configuration of a partition's Paxos group that its voters have acknowledged.
struct reported_configuration {
  slot at{};
  std::vector<node_id> voters{};
  std::vector<node_id> learners{};
};

struct replica_move {
  node_id source{};
  node_id target{};
  /// A cancelled move can still complete, because the group's leader may not have seen the cancellation.
  bool is_cancelled = false;
};

struct partition {
  std::vector<assignment> replicas{};  ///< During a move, this includes both the source and the target.
  std::vector<assignment>
      founders{};  ///< The initial voters. It is empty until all have registered, and then never changes.
  reported_configuration reported{};
  std::optional<replica_move> move{};
  node_id preferred_leader{};

  [[nodiscard]] bool is_founded() const { return !founders.empty(); }
  /// Returns the move unless it is cancelled, or null.
  [[nodiscard]] const replica_move* active_move() const;
  /// Returns the node's assignment, or null.
  [[nodiscard]] const assignment* find(node_id node) const;
};

/// Lists the nodes of each partition, with its preferred leader first.
struct create_partitions {
  std::vector<std::vector<node_id>> nodes{};
};

// The planner's commands apply only to the version of the map that they were planned for. This makes a
// repeated command, or one from a deposed leader, harmless.

struct start_move {
  std::uint64_t version = 0;
  std::uint32_t partition = 0;
  node_id source{};
  node_id target{};
};

struct cancel_move {
  std::uint64_t version = 0;
  std::uint32_t partition = 0;
};

struct prefer_leader {
  std::uint64_t version = 0;
  std::uint32_t partition = 0;
  node_id node{};
};

/// States that a node has durably created an empty replica.
struct register_replica {
  std::uint32_t partition = 0;
  assignment replica{};
};

struct report_configuration {
  std::uint32_t partition = 0;
  reported_configuration configuration{};
};

// The following commands need the newest cluster version.

/// Works like split_root, but the partition for jobs begins empty. It is only read from logs.
struct split_root_keys {
  create_partitions plan{};
};

/// Sets the number of partitions for keys up to which they split.
struct want_partitions {
  std::uint32_t count = 0;
};

/// Adds the next partition, on the nodes of its parent.
struct begin_split {
  std::uint64_t version = 0;
};

/// Removes that partition again, unless it is founded.
struct cancel_split {
  std::uint64_t version = 0;
};

/// States that a majority of a new partition has its data, and that the parent has dropped it.
struct finish_split {
  std::uint32_t partition = 0;
};

/// Works like create_partitions, but the partitions begin as clones of the root.
struct split_root {
  create_partitions plan{};
};

using map_command = std::variant<create_partitions, start_move, cancel_move, prefer_leader, register_replica,
                                 report_configuration, split_root_keys, want_partitions, begin_split,
                                 cancel_split, finish_split, split_root>;

/// All of this is empty in a cluster that has never had a split.
struct split_progress {
  std::uint32_t first_count = 0;  ///< See shard_layout.
  std::uint32_t wanted_count = 0;
  /// The replicas of these partitions may start only with a clone of their parent.
  std::vector<std::uint32_t> unfinished{};
};

/// The deterministic state machine of the root group that says where each partition should be. Only a
/// partition's own log says who votes in it.
///
/// Invariant: A node keeps its assignment for as long as it is a voter or can still become one.
struct partition_map {
  std::uint64_t version = 0;  ///< Increases with each change that can affect a plan.
  std::vector<partition> partitions{};
  split_progress splits{};

  /// Leaves out a partition whose split is unfinished, although that may serve already.
  [[nodiscard]] shard_layout shards() const;
  [[nodiscard]] bool is_unfinished(std::uint32_t index) const;
  /// Returns whether a split needs the replicas of this partition to stay where they are.
  [[nodiscard]] bool is_pinned(std::uint32_t index) const;
  /// Returns the partition that is to split next, if begin_split would take effect now.
  [[nodiscard]] std::optional<std::uint32_t> next_parent() const;

  /// Returns false, and changes nothing, if the command is outdated or invalid.
  bool apply(const map_command& command);
};

}  // namespace bulwark::consensus::placement
