// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "bulwark/actors/core/wire.hpp"
#include "placement/shard_layout.hpp"

namespace bulwark::consensus::partitions {

/// The state in the backup of a partitioned cluster has this format:
///
///     mark | version (u8) | number of partitions for keys (u32) | sections: partition (u32), size (u64),
///     state
///
/// Once a partition has split, the version is 2, and two numbers (u16) take the place of the one: `count` and
/// `first_count` of the shard_layout. The root's section comes first. Each state has the format of a backup
/// without partitions, which never begins with the mark.
inline constexpr std::string_view backup_mark =
    "\xfa"
    "bwparts";
inline constexpr std::uint8_t backup_version = 1, backup_version_with_splits = 2;
inline constexpr std::size_t backup_header_bytes = backup_mark.size() + 5;
inline constexpr std::size_t section_header_bytes = 12;

[[nodiscard]] inline std::string backup_header(placement::shard_layout shards) {
  std::string header{backup_mark};
  if (shards.count == shards.first_count)
    wire_writer{header}.write(backup_version, shards.count);
  else
    wire_writer{header}.write(backup_version_with_splits, static_cast<std::uint16_t>(shards.count),
                              static_cast<std::uint16_t>(shards.first_count));
  return header;
}

}  // namespace bulwark::consensus::partitions
