// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/rows/new_rows.hpp"
#include "stored_table.hpp"

namespace bulwark::consensus::keys {

/// Takes the shards of partitions back into the root's table, to restore a backup. Rows from disk pass
/// through to a new database, which is only written. The result is on disk if any of its parts was.
///
/// No row is written that would have to be erased again. So the rows that the root had on disk, and those in
/// memory, come last, when it is known which shards are replaced.
class table_merger {
 public:
  table_merger(stored_table& root, rows::row_batch& output);

  /// Replaces these shards by those of the partition, except for its rows on disk.
  void take_back(stored_table& partition, migration::shard_mask shards);
  /// Takes a row from the backup of the last partition. It ignores those of other tables.
  void add_partition_row(const row_name& name, std::string_view value);
  /// Must be called before the next partition, and after the last.
  void end_partition();
  /// Returns whether a row from the root's backup belongs to this table and is still valid. @pre All
  /// partitions have been taken back.
  [[nodiscard]] bool keeps_root_row(const row_name& name) const;
  /// With an ID other than 0, a table that is in memory moves to disk, too.
  void finish(std::uint64_t new_table = 0);

  [[nodiscard]] bool is_on_disk() const { return root_.placement.disk.id != 0; }

 private:
  struct source_table {
    std::uint64_t id = 0;
    migration::shard_mask shards = 0;
    table_clocks clocks{};
    shard_page page{};  ///< It has the table's default states, and the rows that are not written yet.
    std::size_t page_bytes = 0;
  };

  void write_page(source_table& source);

  stored_table& root_;
  rows::new_rows sink_;
  timer_floors floors_;
  migration::shard_mask kept_on_disk_ = 0;  ///< The root's own rows of these shards are valid.
  std::optional<source_table> source_;
};

}  // namespace bulwark::consensus::keys
