// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/key_table.hpp"

#include <algorithm>

#include "core/data/catalog_rules.hpp"
#include "core/data/change_feed.hpp"
#include "earlier_rules.hpp"
#include "exchanges.hpp"
#include "host_reads.hpp"
#include "shard_grants.hpp"
#include "shard_pages.hpp"
#include "table_queries.hpp"

namespace bulwark::consensus::keys {

const row_index& key_table::index() const {
  if (!index_) index_ = build_index(kept);
  return *index_;
}

row_index& key_table::index_to_change() {
  static_cast<void>(index());
  return *index_;
}

view key_table::apply(const exchange& command) {
  row_writer rows{kept, index_to_change()};
  earlier_rules earlier{kept, index_to_change(), command};
  auto reply = apply_exchange(kept, rows, &earlier, command);
  reply.is_full = !reply.is_dismissed && !reply.has_migrated && index().key_bytes >= bytes_max_;
  return reply;
}

std::uint64_t key_table::apply(const commit_saves& command) {
  row_writer rows{kept, index_to_change()};
  for (const auto& change : command.saves) store_change(kept, rows, change);
  return ++kept.revision;
}

bool key_table::apply(const delete_dead_reminder& command) {
  kept.migration_progress.require_served(shard_of(command.key));
  return kept.dead_reminders.erase(scoped_name(command.key, command.name)) > 0;
}

// -- queries

found_rows key_table::answer(const read_rows& query) const {
  if (kept.revision == 0 || !kept.roll.holders.contains(query.host)) return {};
  return find_rows(row_reader{kept, index()}, scope_of(kept, query), query);
}

shares key_table::answer(const count& query) const {
  return count_keys(kept, query, index().key_bytes,
                    [this](std::uint32_t shard) { return kept.shards[shard].keys.size(); });
}

dead_reminder_page key_table::answer(const list_dead_reminders& query) const {
  return find_dead_reminders(kept, query);
}

key_listing::key_page key_table::answer(const key_listing::list_keys& query) const {
  kept.migration_progress.require_not_moved(query.shards);
  key_listing::key_page page{find_listed_keys(row_reader{kept, index()}, query)};
  // The shards that have left may still have rows here.
  const auto left = kept.migration_progress.frozen & kept.migration_progress.moved;
  const auto stays = [left](const std::string& key) { return !migration::contains(left, shard_of(key)); };
  for (const auto& [label, keys] : index().by_label)
    page.label_counts[label] =
        left == 0 ? keys.size() : static_cast<std::size_t>(std::ranges::count_if(keys, stays));
  return page;
}

key_scan::scan_reply key_table::answer(const key_scan::scan_query& query) const {
  kept.migration_progress.require_not_moved(query.shards);
  auto reply = scan_records(row_reader{kept, index()}, query);
  add_schemas(kept.schemas, kept.defaults.states, reply);
  return reply;
}

// -- migration

migration::progress key_table::apply(const migration::step& command) {
  auto& progress = kept.migration_progress;
  if (command.shard >= shard_count) return progress;
  if (progress.apply(command.requested, command.shard, kept.shards[command.shard].owner.host != 0))
    erase_page(kept, {kept, index_to_change()}, command.shard);
  if (progress.moved == migration::all_shards) remove_all_hosts(kept);
  forget_catalog_if_empty(kept);
  return progress;
}

migration::progress key_table::apply(const shard_page& page) {
  if (accept_page(kept, page)) import_page(kept, {kept, index_to_change()}, page);
  return kept.migration_progress;
}

shard_page key_table::answer(const migration::read_page& query) const {
  kept.migration_progress.require_frozen(query.from.shard);
  return page_at(kept, query.from);
}

void key_table::take_back(const key_table& partition, std::uint32_t shard) {
  const row_writer rows{kept, index_to_change()};
  erase_shards(kept, rows, migration::mask_of(shard));
  for (shard_page page{.to = {shard}}; !page.is_last;) {
    page = page_at(partition.kept, page.to);
    import_page(kept, rows, page);
  }
}

}  // namespace bulwark::consensus::keys
