// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_directory.hpp"
#include "storage/row_directory.hpp"

/// Says where a node keeps the files of its partitions.
namespace bulwark::consensus::partitions {

inline constexpr std::string_view rows_prefix = "rows-";

/// It is inside the root's log directory, so that both logs are lost, copied and set aside together.
[[nodiscard]] inline std::filesystem::path partition_log_in(const std::filesystem::path& root_log) {
  return root_log / "partitions";
}

[[nodiscard]] inline std::string rows_name(group_id log_group) {
  return std::string{rows_prefix} + std::to_string(number(log_group));
}

[[nodiscard]] inline rows::replica_place partition_place(const std::filesystem::path& root_log,
                                                         const std::string& cluster, shard_layout shards,
                                                         std::uint32_t partition, group_id log_group) {
  return {partition_name(partition, shards), partition_log_in(root_log) / rows_name(log_group),
          cluster + '/' + std::to_string(partition)};
}

}  // namespace bulwark::consensus::partitions
