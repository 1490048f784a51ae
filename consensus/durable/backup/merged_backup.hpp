// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "backup/loaded_group.hpp"

namespace bulwark::consensus {

/// Has all data of a backup in one group. None of its tables is in the middle of a move.
struct merged_backup {
  std::unique_ptr<partitions::loaded_group> root;
  bool has_rows = false;
};

/// Works like read_merged_backup(), but always loads the state.
[[nodiscard]] merged_backup merge_backup(const backup_reader& read, rows::row_batch& rows,
                                         bool moves_keys_to_disk);

}  // namespace bulwark::consensus
