// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string_view>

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

}  // namespace bulwark::consensus
