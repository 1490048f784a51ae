// SPDX-License-Identifier: BSD-3-Clause
#include "backup/first_rows.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_snapshot.hpp"

namespace bulwark::consensus {

void restore_backup(const backup_reader& read, snapshot_writer& snapshot,
                    const rows::row_location& location) {
  partitions::first_rows database{location};
  bool has_rows = false;
  const auto begin_with_rows = [&] {
    has_rows = true;
    snapshot.append(rows::row_snapshot_header(rows::first_rows_slot));
  };
  read_merged_backup(
      read, [&](std::string_view piece) { snapshot.append(piece); }, database, begin_with_rows);
  if (has_rows) database.finish();
  snapshot.seal();
}

}  // namespace bulwark::consensus
