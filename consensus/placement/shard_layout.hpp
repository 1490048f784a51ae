// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <bit>
#include <cstdint>

namespace bulwark::consensus::placement {

inline constexpr std::uint32_t partitions_max = 64;
/// Stands for the root group where the index of a partition is expected.
inline constexpr std::uint32_t root_index = partitions_max + 1;

/// Says which partition has which shards of the keyed services.
///
/// Partitions split in a fixed order, as in linear hashing. So two layouts of a cluster differ only in their
/// count, and the higher one is the newer. The indexes 0 to `count` are in use: those of the first partitions
/// for keys, that of the jobs, and those that splits have added.
struct alignas(std::uint64_t) shard_layout {
  std::uint32_t first_count = 0;  ///< The cluster was first given this many partitions for keys.
  std::uint32_t count = 0;        ///< It has this many now. Both are 0 without partitions.

  [[nodiscard]] constexpr std::uint32_t jobs() const { return first_count; }
  /// Returns the number in the name of a partition for keys, which is also its lowest shard.
  [[nodiscard]] constexpr std::uint32_t number_of(std::uint32_t index) const {
    return index < jobs() ? index : index - 1;
  }

  [[nodiscard]] constexpr std::uint32_t partition_of(std::uint32_t shard) const {
    if (count == 0) return root_index;
    const auto width = std::bit_ceil(count);
    const auto number = shard % width < count ? shard % width : shard % (width / 2);
    return number < jobs() ? number : number + 1;
  }

  /// Returns a bit for each shard.
  [[nodiscard]] constexpr std::uint64_t shards_of(std::uint32_t index) const {
    std::uint64_t shards = 0;
    for (std::uint32_t shard = 0; shard < partitions_max; ++shard)
      if (partition_of(shard) == index) shards |= std::uint64_t{1} << shard;
    return shards;
  }

  /// These two describe how a partition comes about: the group that it is cloned from, and the shards that
  /// it takes from there, which are none for the jobs. They do not depend on `count`.
  [[nodiscard]] constexpr std::uint32_t parent_of(std::uint32_t index) const {
    return index <= jobs() ? root_index : shard_layout{first_count, index - 1}.partition_of(number_of(index));
  }
  [[nodiscard]] constexpr std::uint64_t first_shards_of(std::uint32_t index) const {
    return shard_layout{first_count, index < jobs() ? first_count : index}.shards_of(index);
  }
};

}  // namespace bulwark::consensus::placement
