// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstdint>

namespace bulwark::consensus::rows {

/// Decides when a table has shrunk enough for an early commit. Deletions take so little memory that they
/// might otherwise never reach the database, which would keep their space. Each commit causes a compaction,
/// so it must free a share of the table.
class shrink_watch {
 public:
  [[nodiscard]] bool needs_commit(std::uint64_t bytes, bool is_disk_short) {
    constexpr std::uint64_t freed_bytes_min = 1u << 20;
    peak_bytes_ = std::max(peak_bytes_, bytes);
    if (peak_bytes_ - bytes < std::max(freed_bytes_min, peak_bytes_ / (is_disk_short ? 100 : 10)))
      return false;
    peak_bytes_ = bytes;
    return true;
  }

 private:
  std::uint64_t peak_bytes_ = 0;  ///< The table has not been larger since the last early commit.
};

}  // namespace bulwark::consensus::rows
