// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/lease_table.hpp"

// These move key tables and job tables to disk. They are stored in logs and snapshots, so fields may only be
// appended.
namespace bulwark::consensus::disk_move {

/// A table passes through these in order, and serves in all of them.
enum class row_phase : std::uint8_t {
  memory,
  copying,  ///< The memory has all rows, and the disk has some.
  erasing,  ///< The disk has all rows. The memory still has outdated copies of some.
  disk,
};

struct move_progress {
  row_phase phase = row_phase::memory;
  bool is_leaving = false;      ///< The table's shards are going to partitions, so it stays in its phase.
  std::vector<holder> hosts{};  ///< The table lists them only from version 7 on.
  bool knows_rows = false;      ///< It has reached version 7.
};

/// Takes the next step of a table's move to disk. It may be repeated.
struct move_rows {
  using answer = move_progress;
  /// The move begins only if this is not 0. It must be random, because it becomes the table's ID.
  std::uint64_t table = 0;
  std::uint32_t bytes = 0;  ///< The step copies about this much.
};

}  // namespace bulwark::consensus::disk_move
