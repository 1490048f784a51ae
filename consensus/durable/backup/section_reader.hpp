// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/partitioned_backup.hpp"
#include "core/rows/backup_frames.hpp"
#include "placement/shard_layout.hpp"

namespace bulwark::consensus::partitions {

/// Gets the contents of one group's backup.
struct section_sink {
  rows::backup_sink contents;
  std::function<void()> on_end;
};

/// Returns the sink for a partition or root_index. The layout is empty in a backup without partitions.
using section_sinks = std::function<section_sink(std::uint32_t partition, placement::shard_layout shards)>;

/// Takes a backup apart into the sections of its groups, of which the root's comes first. Throws log_failure.
void read_sections(const backup_reader& read, section_sinks make_sink);

}  // namespace bulwark::consensus::partitions
