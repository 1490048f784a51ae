// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"

namespace bulwark::consensus::partitions {

/// Returns nothing for a state that stays in the root.
[[nodiscard]] std::optional<movable_table> find_movable_table(const std::string& state);

/// Spawns the actor that follows a table's migration. On the root's leader, it drives the migration.
[[nodiscard]] caf::actor spawn_table_mover(caf::actor_system& system, context_ptr context,
                                           movable_table table);

/// Spawns the actor that moves key tables and job tables to disk, in the groups that its node leads. @pre The
/// node has storage for rows.
[[nodiscard]] caf::actor spawn_disk_mover(caf::actor_system& system, context_ptr context);

/// Spawns the actor that answers the queries of a key table from all groups that have its shards.
[[nodiscard]] caf::actor spawn_query_router(caf::actor_system& system,
                                            std::shared_ptr<partition_directory> directory,
                                            std::string table);

}  // namespace bulwark::consensus::partitions
