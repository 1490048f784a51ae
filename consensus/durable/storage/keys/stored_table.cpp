// SPDX-License-Identifier: BSD-3-Clause
#include "stored_table.hpp"

#include <limits>

#include "bulwark/actors/core/invariant.hpp"
#include "core/data/catalog_rules.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/table/exchanges.hpp"
#include "core/table/host_reads.hpp"
#include "core/table/key_records.hpp"
#include "core/table/shard_pages.hpp"
#include "core/table/table_queries.hpp"
#include "disk_pages.hpp"

namespace bulwark::consensus::keys {

template <class Use>
auto stored_table::with_writer(const Use& use) {
  BULWARK_INVARIANT(sink != nullptr);
  row_writer memory{kept, index_to_change()};
  disk_writer disk{placement.disk, *floors_, *sink};
  copying_writer both{memory, disk, placement.next};
  if (placement.phase == row_phase::copying) return use(both);
  return use(disk);
}

view stored_table::apply(const exchange& command) {
  if (placement.phase == row_phase::memory) return key_table::apply(command);
  return with_writer([&](table_writer& rows) { return apply_exchange(kept, rows, nullptr, command); });
}

std::uint64_t stored_table::apply(const commit_saves& command) {
  if (placement.phase == row_phase::memory) return key_table::apply(command);
  return with_writer([&](table_writer& rows) {
    for (const auto& change : command.saves) store_change(kept, rows, change);
    return ++kept.revision;
  });
}

key_data::index_report stored_table::apply(const key_data::declare_indexes& command) {
  return apply_declaration(kept, command);
}

// -- the move to disk

move_progress stored_table::apply(const move_rows& command) {
  auto& phase = placement.phase;
  const bool is_leaving = kept.migration_progress.frozen != 0;
  if (phase == row_phase::memory && command.table != 0 && !is_leaving && sink) {
    placement.disk.id = command.table;
    phase = row_phase::copying;
  }
  if (phase == row_phase::copying) {
    row_writer memory{kept, index_to_change()};
    disk_writer disk{placement.disk, *floors_, *sink};
    copying_writer{memory, disk, placement.next}.copy_page(kept, command.bytes);
    if (placement.next.is_at_end()) phase = row_phase::erasing;
  }
  if (phase == row_phase::erasing && erase_from_memory(command.bytes)) phase = row_phase::disk;

  move_progress progress{.phase = phase, .is_leaving = is_leaving, .knows_rows = kept.revision > 0};
  for (const auto& [id, host] : kept.roll.holders) progress.hosts.push_back(host);
  return progress;
}

bool stored_table::erase_from_memory(std::size_t bytes_min) {
  row_writer memory{kept, index_to_change()};
  std::size_t bytes = 0;
  const auto erase_all = [&](const auto& rows, const auto& blank) {
    while (!rows.empty() && bytes < bytes_min) {
      const auto name = rows.begin()->first;
      bytes += overhead_bytes + name.size();
      if constexpr (requires { rows.begin()->second.size(); }) bytes += rows.begin()->second.size();
      if constexpr (std::is_same_v<decltype(blank), const std::string&>) {
        memory.write_element(name, blank);
      } else {
        memory.read_and_write(name, blank);
      }
    }
    return rows.empty();
  };
  return std::ranges::all_of(kept.shards,
                             [&](const shard& rows) {
                               return erase_all(rows.keys, kept_key{}) &&
                                      erase_all(rows.elements, std::string{});
                             }) &&
         erase_all(kept.defaults.reset_keys, kept_key{}) &&
         erase_all(kept.requests.entries, request_record{}) &&
         erase_all(kept.receipts.entries, request_record{});
}

void stored_table::move_memory_rows() {
  constexpr auto all_bytes = std::numeric_limits<std::uint32_t>::max();
  placement.phase = row_phase::copying;
  placement.next = {};
  while (apply(move_rows{.bytes = all_bytes}).phase != row_phase::disk) continue;
}

void stored_table::drop_shard(std::uint32_t shard) {
  rows::drop_range(*sink, shard_names{placement.disk.id, shard}.all());
  if (kept.catalog.version > 0)
    rows::drop_tags(*sink, entries_prefix(placement.disk.id), migration::mask_of(shard));
  placement.disk.shards[shard] = {};
}

void stored_table::drop_rows() {
  if (placement.phase == row_phase::memory) return;
  // The other shards are dropped already, or their split still needs the rows and drops them at its end.
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (!migration::contains(kept.migration_progress.erased, shard)) drop_shard(shard);
}

std::optional<std::uint64_t> stored_table::disk_bytes() const {
  if (placement.phase == row_phase::memory) return std::nullopt;
  std::uint64_t bytes = 0;
  for (const auto& totals : placement.disk.shards)
    bytes += totals.key_bytes + totals.request_bytes + totals.receipt_bytes;
  return bytes;
}

// -- migration

migration::progress stored_table::apply(const migration::step& command) {
  const auto& progress = kept.migration_progress;
  const bool is_moving = placement.phase == row_phase::copying || placement.phase == row_phase::erasing;
  if (is_moving && command.requested == migration::action::freeze) return progress;
  if (command.requested == migration::action::open && migration::contains(foreign_shards, command.shard))
    return progress;
  const bool was_erased = migration::contains(progress.erased, command.shard);
  key_table::apply(command);
  if (is_on_disk() && !was_erased && migration::contains(progress.erased, command.shard))
    drop_shard(command.shard);
  return progress;
}

migration::progress stored_table::apply(const shard_page& page) {
  if (migration::contains(foreign_shards, page.from.shard)) return kept.migration_progress;
  if (placement.phase == row_phase::memory) return key_table::apply(page);
  if (accept_page(kept, page)) with_writer([&](table_writer& rows) { import_new_rows(kept, rows, page); });
  return kept.migration_progress;
}

// -- queries

shares stored_table::answer(const count& query) const {
  if (!is_on_disk()) return key_table::answer(query);
  const auto& shards = placement.disk.shards;
  std::uint64_t key_bytes = 0;
  for (const auto& totals : shards) key_bytes += totals.key_bytes;
  return count_keys(kept, query, key_bytes, [&](std::uint32_t shard) { return shards[shard].keys; });
}

key_data::index_report stored_table::answer(const key_data::read_indexes& query) const {
  return report_indexes(kept, query.shards);
}

row_query<found_rows> stored_table::plan(const read_rows& query) const {
  if (kept.revision == 0 || !kept.roll.holders.contains(query.host))
    return [](const rows::row_view&) { return found_rows{}; };
  return on_disk([query, scope = scope_of(kept, query)](const table_reader& rows) {
    return find_rows(rows, scope, query);
  });
}

row_query<cached_rows> stored_table::plan_cached(const read_rows& query) const {
  auto read = on_disk([query, scope = scope_of(kept, query)](const table_reader& rows) {
    return find_cached_rows(rows, scope, query);
  });
  return [read = std::move(read)](const rows::row_view& source) { return read(rows::cached_view{source}); };
}

row_query<key_listing::key_page> stored_table::plan(const key_listing::list_keys& query) const {
  kept.migration_progress.require_not_moved(query.shards);
  std::map<std::string, std::uint64_t> label_counts;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (migration::contains(kept.migration_progress.moved, shard)) continue;
    for (const auto& [label, keys] : placement.disk.shards[shard].labels) label_counts[label] += keys;
  }
  return on_disk([query, label_counts = std::move(label_counts)](const table_reader& rows) {
    return key_listing::key_page{find_listed_keys(rows, query), label_counts};
  });
}

row_query<key_scan::scan_reply> stored_table::plan(const key_scan::scan_query& query) const {
  kept.migration_progress.require_not_moved(query.shards);
  const auto& states = kept.defaults.states;
  std::vector first_default(states.begin(), states.begin() + (states.empty() ? 0 : 1));
  return on_disk(
      [query, schemas = kept.schemas, first_default = std::move(first_default)](const table_reader& rows) {
        auto reply = scan_records(rows, query);
        add_schemas(schemas, first_default, reply);
        return reply;
      });
}

row_query<shard_page> stored_table::plan(const migration::read_page& query) const {
  // Dead reminders stay in memory, and come first.
  auto from_memory = key_table::answer(query);
  from_memory.is_last = false;
  return [from_memory = std::move(from_memory), table = placement.disk.id,
          clocks = clocks_of(kept, 0)](const rows::row_view& source) {
    auto page = from_memory;
    if (page.from.section == disk_section) fill_page(page, table, clocks, source);
    return page;
  };
}

}  // namespace bulwark::consensus::keys
