// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/local_replicas.hpp"

namespace bulwark::consensus::partitions {

/// Spawns the actor that makes a node's replicas match the map, tells the other nodes about them, and does
/// the work of the partitions' and the root's leader. It is idle until the cluster is partitioned, and then
/// calls `start_children`.
[[nodiscard]] caf::actor spawn_partition_manager(caf::actor_system& system, context_ptr context,
                                                 std::shared_ptr<local_replicas> replicas,
                                                 std::function<void()> start_children);

}  // namespace bulwark::consensus::partitions
