// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <limits>

namespace bulwark {

/// This is the default of the size limits of keys. Keys on disk may then grow until the disk is almost full,
/// and keys in memory up to 1 GiB.
inline constexpr std::uint64_t no_quota = std::numeric_limits<std::uint64_t>::max();

namespace consensus {

/// Returns the limit that a quota sets for a table on disk or in memory.
[[nodiscard]] constexpr std::uint64_t size_limit(std::uint64_t quota, bool is_on_disk) {
  return quota == no_quota && !is_on_disk ? std::uint64_t{1} << 30 : quota;
}

}  // namespace consensus

}  // namespace bulwark
