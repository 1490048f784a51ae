// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <map>

#include "placement/replica_steps.hpp"

namespace bulwark::consensus::partitions {

struct stored_replica {
  placement::replica_record record{};
  disk_id node_disk{};  ///< The ID of the node's disk when the replica was created.

  /// Each replica has a group ID of its own in the log, so it never sees the records of an erased
  /// predecessor.
  [[nodiscard]] group_id log_group() const {
    return group_id{static_cast<std::uint32_t>(number(record.assigned.disk))};
  }
  /// If the node's disk turns out to be an outdated copy, the replica must be admitted again, too.
  [[nodiscard]] own_disk disk_under(disk_id current_node_disk) const;
};

/// The file `replicas` lists the replicas that are in the partitions' log.
struct replica_file {
  std::uint32_t partition_count = 0;  ///< See shard_layout::first_count.
  std::map<std::uint32_t, stored_replica> replicas{};

  /// Returns an empty list if there is no file or no log. Throws log_failure.
  [[nodiscard]] static replica_file load(const std::filesystem::path& log_directory);
  /// Throws std::system_error.
  void save(const std::filesystem::path& log_directory) const;
};

}  // namespace bulwark::consensus::partitions
