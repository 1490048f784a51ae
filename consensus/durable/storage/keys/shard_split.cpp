// SPDX-License-Identifier: BSD-3-Clause
#include "shard_split.hpp"

#include <algorithm>

#include "core/data/catalog_rules.hpp"
#include "core/table/shard_grants.hpp"
#include "core/table/shard_pages.hpp"

namespace bulwark::consensus::keys {

namespace {

void erase_with_totals(stored_table& table, migration::shard_mask shards) {
  erase_shards(table.kept, table.memory_rows(), shards);
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (migration::contains(shards, shard)) table.placement.disk.shards[shard] = {};
}

}  // namespace

split_fitness fitness_for_split(const stored_table& table) {
  const auto& kept = table.kept;
  if (table.placement.phase == row_phase::disk) return split_fitness::fit;
  if (table.placement.phase != row_phase::memory) return split_fitness::moving_to_disk;
  if (kept.revision == 0) return split_fitness::too_old;
  auto bytes =
      table.index().key_bytes + kept.requests.bytes + kept.receipts.bytes + kept.defaults.reset_bytes;
  for (const auto& rows : table.index().shards) bytes += rows.feed_bytes;
  return bytes > split_memory_bytes_max ? split_fitness::too_large : split_fitness::fit;
}

void freeze_shards(stored_table& table, migration::shard_mask shards) {
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (migration::contains(shards, shard))
      table.kept.migration_progress.apply(migration::action::freeze, shard,
                                          table.kept.shards[shard].owner.host != 0);
}

bool is_giving(const stored_table& table, migration::shard_mask shards) {
  const auto& progress = table.kept.migration_progress;
  return (shards & progress.frozen & ~progress.moved) == shards;
}

std::vector<holder> hosts_holding(const stored_table& table, migration::shard_mask shards) {
  std::vector<holder> hosts;
  for (const auto& [id, host] : table.kept.roll.holders)
    if ((shards_of_host(table.kept, id) & shards) != 0) hosts.push_back(host);
  return hosts;
}

bool evict_silent(stored_table& table, const holder& silent) {
  if (!table.kept.roll.dismiss(silent)) return false;
  remove_host(table.kept, silent.id);
  return true;
}

void keep_only(stored_table& copy, migration::shard_mask shards) {
  // A table from the backup of an early release may lack the note of register_host().
  if (copy.kept.defaults.states.empty() && copy.kept.version > 1 &&
      !copy.kept.migration_progress.is_partition)
    copy.kept.defaults.untracked = 1;
  remove_all_hosts(copy.kept);
  erase_with_totals(copy, ~shards);
  auto& progress = copy.kept.migration_progress;
  if (!progress.is_partition) {
    progress = {.is_partition = true, .copied = shards, .opened = shards};
    return;
  }
  // The table may be in the middle of its own move from the root, which then continues in the new group.
  progress = {
      .is_partition = true,
      .copied = progress.copied & shards,
      .opened = progress.opened & shards,
      .next = migration::contains(shards, progress.next.shard) ? progress.next : migration::position{}};
}

void give_away(stored_table& table, migration::shard_mask shards) {
  auto& progress = table.kept.migration_progress;
  progress.frozen |= shards;
  progress.moved |= shards;
  progress.erased |= shards;  // Nothing is left to do for the migration by pages.
  if (progress.moved == migration::all_shards) remove_all_hosts(table.kept);
}

void forget_shards(stored_table& table, migration::shard_mask shards) {
  auto& progress = table.kept.migration_progress;
  shards &= progress.frozen & progress.erased;
  if (shards == 0) return;
  erase_with_totals(table, shards);
  forget_catalog_if_empty(table.kept);
  if (!progress.is_partition) return;
  progress.frozen &= ~shards;
  progress.opened &= ~shards;
}

}  // namespace bulwark::consensus::keys
