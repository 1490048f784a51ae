// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/local_replicas.hpp"

namespace bulwark::consensus::partitions {

/// Spawns the actor that measures a node's rows and its disk, and deletes the rows of erased replicas. It may
/// wait for the disk. @pre The node has storage for rows.
[[nodiscard]] caf::actor spawn_storage_monitor(caf::actor_system& system, context_ptr context,
                                               std::shared_ptr<const local_replicas> replicas);

}  // namespace bulwark::consensus::partitions
