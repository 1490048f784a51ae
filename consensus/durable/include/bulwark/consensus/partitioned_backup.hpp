// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "bulwark/consensus/log_store.hpp"

// This header is internal and is not installed.
namespace bulwark::consensus {

namespace rows {
class row_batch;
struct row_location;
}  // namespace rows

using piece_sink = std::function<void(std::string_view piece)>;
/// Passes all bytes of a backup to its argument. It may be called more than once.
using backup_reader = std::function<void(const piece_sink&)>;

/// Reads a backup as that of a cluster without partitions, which any cluster can start from. All rows go to
/// `rows`. If there are any, `on_has_rows` is called before `write` gets the first piece of the state.
///
/// Bounds: The tables that are not on disk are merged in memory. Rows pass through page by page.
/// Errors: It throws log_failure.
void read_merged_backup(const backup_reader& read, const piece_sink& write, rows::row_batch& rows,
                        const std::function<void()>& on_has_rows);

/// Writes a backup as the first snapshot and the rows of a new node. The snapshot is sealed only once the
/// rows are durable. Throws log_failure.
void restore_backup(const backup_reader& read, snapshot_writer& snapshot, const rows::row_location& location);

/// Describes the partitions that a restored cluster begins with.
struct restored_partitions {
  std::uint32_t count = 0;
  std::uint32_t copies = 0;
  std::vector<std::uint32_t> nodes{};  ///< All of them must restore the same backup with the same numbers.
  std::uint32_t self = 0;
  bool moves_keys_to_disk = true;  ///< Otherwise only small tables that were in memory can be split.
};

/// Works like restore_backup(), but the node gets only the keys and jobs of its own partitions. Tables that
/// cannot be split stay in the root, and move once the cluster runs. `location` is that of the root's rows.
/// @pre There are at least as many nodes as copies, and the root's log is open.
void restore_into_partitions(const backup_reader& read, snapshot_writer& snapshot,
                             const rows::row_location& location, const restored_partitions& wanted);

}  // namespace bulwark::consensus
