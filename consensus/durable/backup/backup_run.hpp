// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"

namespace bulwark::consensus::partitions {

/// Takes a backup of all groups; see docs/protocol.md#backups-of-partitions. The task blocks on the disk.
[[nodiscard]] later<snapshot_id> run_backup(const context_ptr& context, const backup_options& options);

}  // namespace bulwark::consensus::partitions
