// SPDX-License-Identifier: BSD-3-Clause
#include "table_merger.hpp"

#include <limits>

#include "core/table/key_records.hpp"
#include "core/table/shard_pages.hpp"
#include "disk_pages.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Leaves a table with each row in one place. It is on disk afterwards if it has an ID.
void end_move(stored_table& table) {
  if (table.is_on_disk()) {
    table.erase_from_memory(std::numeric_limits<std::size_t>::max());
    table.placement.phase = row_phase::disk;
  } else {
    table.placement = {};
  }
}

}  // namespace

table_merger::table_merger(stored_table& root, rows::row_batch& output) : root_{root}, sink_{output} {
  end_move(root_);
  if (is_on_disk()) kept_on_disk_ = migration::all_shards;
}

void table_merger::take_back(stored_table& partition, migration::shard_mask shards) {
  end_move(partition);
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (!migration::contains(shards, shard)) continue;
    root_.take_back(partition, shard);
    root_.placement.disk.shards[shard] = {};
  }
  kept_on_disk_ &= ~shards;
  if (!partition.is_on_disk()) return;
  if (!is_on_disk()) root_.placement.disk.id = partition.placement.disk.id;
  source_ = source_table{partition.placement.disk.id, shards, clocks_of(partition.kept, 0),
                         page_at(partition.kept, {0, disk_section})};
}

void table_merger::add_partition_row(const row_name& name, std::string_view value) {
  if (!source_ || name.table != source_->id || !migration::contains(source_->shards, name.shard)) return;
  add_to_page(source_->page, name, value);
  source_->page_bytes += key_table::overhead_bytes + name.rest.size() + value.size();
  if (source_->page_bytes >= batch_bytes_max) write_page(*source_);
}

void table_merger::write_page(source_table& source) {
  make_times_relative(source.page, source.clocks);
  disk_writer writer{root_.placement.disk, floors_, sink_};
  import_new_rows(root_.kept, writer, source.page);
  source.page.saves.clear();
  source.page.requests.clear();
  source.page.receipts.clear();
  source.page.elements.clear();
  source.page_bytes = 0;
}

void table_merger::end_partition() {
  if (source_) write_page(*source_);
  source_.reset();
}

bool table_merger::keeps_root_row(const row_name& name) const {
  return name.table == root_.placement.disk.id && migration::contains(kept_on_disk_, name.shard);
}

void table_merger::finish(std::uint64_t new_table) {
  if (!is_on_disk()) root_.placement.disk.id = new_table;
  root_.kept.migration_progress = {};
  if (!is_on_disk()) return;
  root_.sink = &sink_;
  root_.move_memory_rows();
  root_.kept.revision = std::max<std::uint64_t>(root_.kept.revision, 1);
}

}  // namespace bulwark::consensus::keys
