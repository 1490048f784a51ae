// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "bulwark/cluster/cluster_view.hpp"

namespace bulwark::cluster {

/// Defines the field "storage" in the status of a node that keeps keys on disk.
struct storage_view {
  std::uint64_t file_bytes = 0;
  std::uint64_t free_bytes = 0;
  std::uint64_t compaction_bytes = 0;
  std::uint64_t budget_bytes = 0;
  std::uint64_t unwritten_bytes = 0;
  /// These two count from the start of the node.
  std::uint64_t cached_reads = 0, disk_reads = 0;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(storage_view, file_bytes, free_bytes, compaction_bytes,
                                                budget_bytes, unwritten_bytes, cached_reads, disk_reads)

/// Returns that field of each node that has it.
[[nodiscard]] std::map<std::string, storage_view> storage_in(const cluster_view& view);
/// Renders them after an empty line. Returns an empty string if no node keeps keys on disk.
[[nodiscard]] std::string storage_table(const cluster_view& view, bool colour);

[[nodiscard]] std::string size_text(std::uint64_t size);

}  // namespace bulwark::cluster
