// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"

namespace bulwark::consensus::partitions {

/// Asks the backup service of this node to call run_backup().
struct take_backup {
  using answer = snapshot_id;
  backup_options options;
};

/// Spawns the actor that runs backups, and saves this node's replicas for them. It also serves
/// archive_messages.hpp. It has a thread of its own.
[[nodiscard]] caf::actor spawn_backup_service(caf::actor_system& system, context_ptr context);

}  // namespace bulwark::consensus::partitions

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::partitions::take_backup)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::snapshot_id)
