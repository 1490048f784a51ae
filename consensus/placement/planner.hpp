// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "partition_map.hpp"

namespace bulwark::consensus::placement {

enum class node_condition : std::uint8_t {
  up,        ///< Only such a node is given replicas and leaderships.
  draining,  ///< The node votes and keeps its replicas.
  retiring,  ///< The node votes until its replicas have moved away.
  down,      ///< The node is expected back, so it keeps its replicas.
  failed,    ///< The node has been down for so long that its replicas are replaced.
};

struct node_info {
  node_condition condition = node_condition::up;
  std::string zone{};
  /// The node has recently failed to take a replica. It gets one only if a repair has no other target.
  bool is_avoided = false;
};

/// A node that is not listed counts as failed.
using cluster_view = std::map<node_id, node_info>;

/// Places `count` new partitions. Returns none if a number is zero, or if fewer than `copies` nodes are up.
[[nodiscard]] std::optional<create_partitions> plan_partitions(const cluster_view& nodes, std::uint32_t count,
                                                               std::uint32_t copies);

/// Returns the next change of the map, or none if nothing can be improved now. It keeps no state, so any
/// leader of the root group can continue.
///
/// In this order, it replaces leaders that are not up, cancels a split or a move that cannot complete,
/// replaces failed nodes, empties retiring nodes, spreads replicas over zones, and evens out the numbers of
/// replicas and of leaders. At most one move is active at a time. A partition without a majority is left
/// alone and delays no other. The same applies to one that is `leaderless` although its nodes are up. The
/// moves of the partitions in `overdue` are cancelled.
[[nodiscard]] std::optional<map_command> plan_next(const partition_map& map, const cluster_view& nodes,
                                                   const std::set<std::uint32_t>& leaderless = {},
                                                   const std::set<std::uint32_t>& overdue = {});

/// Returns the zone whose loss would leave these nodes without a majority. Returns an empty string if there
/// is none, or if the cluster is not spread over zones.
[[nodiscard]] std::string critical_zone(const std::vector<node_id>& voters, const cluster_view& nodes);

}  // namespace bulwark::consensus::placement
