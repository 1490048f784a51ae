// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "bulwark/cluster/health.hpp"

namespace bulwark::cluster {

/// These structs define the field "partitions" of a node's status, and of the JSON output of commands.
struct partition_row {
  std::string name{};
  std::string leader{};                           ///< This is empty if the partition does not serve.
  std::map<std::string, std::string> replicas{};  ///< Maps nodes to "in_sync", "catching_up" or "down".
  std::string moving_from{};
  std::string moving_to{};
  std::uint64_t moving_for_s = 0;
  bool move_is_stuck = false;
  std::string critical_zone{};  ///< The partition stops if this zone is lost.
  std::uint64_t bytes = 0;
  std::uint64_t requests_per_s = 0;
};

struct partition_view {
  std::uint32_t count = 0;  ///< This is 0 in a cluster without partitions.
  std::uint32_t copies = 0;
  bool balanced = false;
  std::vector<std::string> migrating{};
  std::vector<partition_row> list{};
  std::uint32_t wanted = 0;            ///< The partitions split until `count` has reached this.
  std::vector<std::string> forming{};  ///< The splits that create these are unfinished.
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(partition_row, name, leader, replicas, moving_from, moving_to,
                                                moving_for_s, move_is_stuck, critical_zone, bytes,
                                                requests_per_s)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(partition_view, count, copies, balanced, migrating, list,
                                                wanted, forming)

/// Returns the partitions as the best informed node sees them.
[[nodiscard]] partition_view partitions_in(const cluster_view& view);

/// Adds the problems and notes about partitions, or the suggestion to use them.
void judge_partitions(const cluster_view& view, verdict& result);

/// Returns a sentence about the splits that are still to come or to finish, or else an empty string.
[[nodiscard]] std::string describe_splits(const partition_view& partitions);

/// Returns a sentence about a partition that lacks a leader or a replica, or else an empty string.
[[nodiscard]] std::string find_degraded_partition(const partition_view& partitions);

/// Returns a partition that has lost a majority of its replicas, this node's among them, or else an empty
/// string.
[[nodiscard]] std::string find_stopped_partition(const partition_view& partitions, const std::string& node);

/// Throws failure (no_quorum) if a partition would have no majority without the node.
void require_partitions_without(const cluster_view& view, const std::string& node);

/// Counts the replicas of a node, and those that lead.
[[nodiscard]] std::pair<std::size_t, std::size_t> replicas_and_leaders(const partition_view& partitions,
                                                                       const std::string& node);

/// Renders the partitions as rows, and the nodes as columns.
[[nodiscard]] std::string partitions_table(const cluster_view& view, bool colour);

}  // namespace bulwark::cluster
