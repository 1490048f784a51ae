// SPDX-License-Identifier: BSD-3-Clause
#include "catalog_rules.hpp"

#include <algorithm>

#include "change_feed.hpp"
#include "core/table/shard_grants.hpp"

namespace bulwark::consensus::keys {

namespace {

/// This leaves room for the indexes of several programs. Further ones wait until others are gone.
constexpr std::size_t stored_indexes_max = 64;

stored_index* find_stored(std::vector<stored_index>& indexes, std::uint32_t id) {
  const auto found =
      std::ranges::find(indexes, id, [](const stored_index& index) { return index.definition.id; });
  return found == indexes.end() ? nullptr : &*found;
}

bool is_importing(const migration::progress& progress) {
  const auto& next = progress.next;
  const auto begun = next == migration::position{next.shard} ? 0 : migration::mask_of(next.shard);
  return progress.is_partition && ((progress.copied | begun) & ~(progress.opened | progress.moved)) != 0;
}

/// All hosts must look at all their records again.
void restart_index(records& kept, stored_index& index, bool is_removed) {
  index = {std::move(index.definition), kept.uptime_ms, is_removed};
  ++kept.catalog.version;
}

void take_progress(records& kept, table_writer& rows, const index_progress& progress,
                   migration::shard_mask shards) {
  for (auto& index : kept.catalog.indexes) {
    auto finished = shards & ~index.built;
    for (const auto& problem : progress.problems) {
      if (problem.index != index.definition.id) continue;
      finished &= ~migration::mask_of(shard_of(problem.key));
      index.problem = "the key \"" + problem.key + "\" cannot be indexed: " + problem.text;
    }
    index.built |= finished;
    if (index.definition.is_feed()) restart_feed(kept, rows, finished);
  }
}

}  // namespace

void declare(records& kept, const std::vector<index_definition>& definitions) {
  auto& indexes = kept.catalog.indexes;
  for (const auto& definition : definitions) {
    auto* index = find_stored(indexes, definition.id);
    if (!index && indexes.size() >= stored_indexes_max) continue;
    if (!index) index = &indexes.emplace_back(stored_index{.definition = definition, .is_removed = true});
    if (index->is_removed) restart_index(kept, *index, false);
    index->declared_ms = kept.uptime_ms;
    index->definition.feed_retention_ms = definition.feed_retention_ms;
  }
}

key_data::index_report apply_declaration(records& kept, const key_data::declare_indexes& command) {
  kept.migration_progress.require_not_moved(command.shards);
  declare(kept, command.definitions);
  for (const auto id : command.without_duplicates)
    if (auto* const index = find_stored(kept.catalog.indexes, id);
        index && (command.shards & ~index->built) == 0)
      index->has_no_duplicates = true;
  return report_indexes(kept, command.shards);
}

key_data::index_report report_indexes(const records& kept, migration::shard_mask shards) {
  kept.migration_progress.require_not_moved(shards);
  return {kept.catalog.indexes, shards};
}

void update_catalog(records& kept, table_writer& rows, const exchange& command) {
  declare(kept, command.extension.declared);
  auto& indexes = kept.catalog.indexes;
  if (indexes.empty()) return;
  const auto owned = shards_of_host(kept, command.host.id);
  if (const auto& progress = command.extension.progress; progress.version == kept.catalog.version)
    take_progress(kept, rows, progress, progress.shards & owned);
  trim_feed(kept, rows, owned);

  const auto& migrated = kept.migration_progress;
  const auto present = (migrated.is_partition ? migrated.opened : migration::all_shards) & ~migrated.moved;
  for (auto& index : indexes) {
    if ((present & ~index.built) == 0) index.problem.clear();
    if (!index.is_removed && kept.uptime_ms - index.declared_ms > undeclared_lifetime_ms)
      restart_index(kept, index, true);
  }
  // Rows that are arriving from another table may still have entries.
  if (is_importing(migrated)) return;
  std::erase_if(indexes, [present](const stored_index& index) {
    return index.is_removed && (present & ~index.built) == 0;
  });
}

void describe_catalog(const records& kept, const exchange& command, view_extension& reply) {
  reply.is_version_9 = true;
  reply.catalog_version = kept.catalog.version;
  if (command.extension.known_catalog != kept.catalog.version) reply.indexes = live_definitions(kept.catalog);
  for (const auto& index : kept.catalog.indexes) reply.unbuilt_shards |= ~index.built;
}

void import_catalog(records& kept, std::uint32_t shard, const std::vector<stored_index>& indexes) {
  const auto mask = migration::mask_of(shard);
  for (auto& index : kept.catalog.indexes) index.built &= ~mask;
  for (const auto& other : indexes) {
    auto* own = find_stored(kept.catalog.indexes, other.definition.id);
    if (!own) {
      own = &kept.catalog.indexes.emplace_back(stored_index{other.definition});
      restart_index(kept, *own, other.is_removed);
      own->has_no_duplicates = other.has_no_duplicates;
    }
    if (own->is_removed == other.is_removed) own->built |= other.built & mask;
  }
}

void forget_catalog_if_empty(records& kept) {
  const auto& progress = kept.migration_progress;
  if (!progress.is_partition && progress.erased == migration::all_shards) kept.catalog.indexes.clear();
}

const stored_index* find_live_index(const index_catalog& catalog, std::uint32_t id) {
  for (const auto& index : catalog.indexes)
    if (index.definition.id == id && !index.is_removed) return &index;
  return nullptr;
}

const stored_index* find_feed(const index_catalog& catalog) {
  for (const auto& index : catalog.indexes)
    if (index.definition.is_feed() && !index.is_removed) return &index;
  return nullptr;
}

std::vector<index_definition> live_definitions(const index_catalog& catalog) {
  std::vector<index_definition> definitions;
  for (const auto& index : catalog.indexes)
    if (!index.is_removed) definitions.push_back(index.definition);
  return definitions;
}

}  // namespace bulwark::consensus::keys
