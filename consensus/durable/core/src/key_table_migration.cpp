// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "bulwark/consensus/core/key_table.hpp"
#include "page_walker.hpp"

// Moves the shards of a key table to another table.
namespace bulwark::consensus::keys {

namespace {

/// Returns the shard of the key in a scoped_name() or a receipt_name().
std::uint32_t shard_of_record(std::string_view id) {
  if (id.starts_with('\0')) id.remove_prefix(1);
  return shard_of(id.substr(1, static_cast<unsigned char>(id.front())));
}

/// Moves an expiry time to another clock. The time 0 means "never", so it is neither changed nor produced.
void shift_expiry(std::int64_t& expires_ms, std::int64_t offset_ms) {
  if (expires_ms != 0) expires_ms = std::max<std::int64_t>(expires_ms + offset_ms, 1);
}

/// Adds the default states of another table, and returns the version here for each version there.
std::vector<std::uint32_t> adopt_defaults(std::vector<packed>& own, const std::vector<packed>& others) {
  std::vector<std::uint32_t> versions{0};
  for (const auto& state : others) {
    if (std::ranges::count(own, state) == 0) own.push_back(state);
    versions.push_back(static_cast<std::uint32_t>(std::ranges::find(own, state) - own.begin()) + 1);
  }
  return versions;
}

}  // namespace

std::vector<std::uint32_t> key_table::shards_to_give_up(std::uint64_t host) const {
  const auto& progress = kept.migration_progress;
  std::vector<std::uint32_t> shards;
  if (!progress.is_partition || kept.draining.contains(host)) shards = surplus_of(host);
  for (std::uint32_t shard_id = 0; shard_id < shard_count && progress.held != 0; ++shard_id)
    if (migration::contains(progress.held, shard_id) && kept.shards[shard_id].owner.host == host)
      shards.push_back(shard_id);
  return shards;
}

migration::progress key_table::apply(const migration::step& command) {
  auto& progress = kept.migration_progress;
  if (command.shard >= shard_count) return progress;
  if (progress.apply(command.requested, command.shard, kept.shards[command.shard].owner.host != 0))
    erase_page(command.shard);
  if (progress.moved == migration::all_shards) {
    kept.roll = {};
    kept.hosts.clear();
    kept.draining.clear();
  }
  return progress;
}

migration::progress key_table::apply(const shard_page& page) {
  // A table cannot know that it belongs to a partition before its first page, so it may have granted shards.
  if (!kept.migration_progress.is_partition)
    for (auto& shard_state : kept.shards) free(shard_state);
  if (kept.migration_progress.accept_page(page.from, page.to, page.is_last)) import_page(page);
  return kept.migration_progress;
}

shard_page key_table::answer(const migration::read_page& query) const {
  kept.migration_progress.require_frozen(query.from.shard);
  return page_at(query.from);
}

shard_page key_table::page_at(const migration::position& from) const {
  shard_page page{.from = from,
                  .version = kept.version,
                  .defaults = kept.defaults.states,
                  .untracked_default = kept.defaults.untracked};
  // No host has made the note of register_host() yet.
  if (page.defaults.empty() && kept.version > 1 && !kept.migration_progress.is_partition)
    page.untracked_default = 1;
  for (const auto& [fingerprint, schema] : kept.schemas.by_fingerprint) page.schemas.push_back(schema);

  migration::page_walker walker{from};
  walker.walk(kept.shards[from.shard].keys, [&](const std::string& key, const kept_key& stored) {
    page.saves.push_back({key, stored});
    for (auto& extension : page.saves.back().what.extensions)
      shift_expiry(extension.expires_ms, -kept.uptime_ms);
    return overhead_bytes + key.size() + stored.size();
  });
  walker.walk(kept.defaults.reset_keys, [&](const std::string& key, std::uint32_t version) -> std::size_t {
    if (shard_of(key) != from.shard) return 0;
    page.saves.push_back({key, {.default_version = version}});
    return overhead_bytes + key.size();
  });
  const auto copy_to = [&](std::map<std::string, request_record>& target) {
    return [&](const std::string& id, const request_record& record) -> std::size_t {
      if (shard_of_record(id) != from.shard) return 0;
      target.emplace_hint(target.end(), id, record);
      return overhead_bytes + id.size() + record.size();
    };
  };
  walker.walk(kept.requests.entries, copy_to(page.requests));
  walker.walk(kept.receipts.entries, copy_to(page.receipts));
  for (auto& [id, receipt] : page.receipts) receipt.expires_ms -= receipt_clock_ms();
  walker.walk(kept.dead_reminders, [&](const std::string& id, const dead_reminder& reminder) -> std::size_t {
    if (shard_of_record(id) != from.shard) return 0;
    page.dead_reminders.push_back(reminder);
    return overhead_bytes + id.size();
  });
  page.to = walker.next();
  page.is_last = walker.is_finished();
  return page;
}

void key_table::import_page(const shard_page& page) {
  kept.version = std::max(kept.version, page.version);
  kept.schemas.add(page.schemas);
  const auto versions = adopt_defaults(kept.defaults.states, page.defaults);
  const auto translated = [&](std::uint32_t version) {
    return version < versions.size() ? versions[version] : version;
  };
  if (kept.defaults.untracked == 0) kept.defaults.untracked = translated(page.untracked_default);
  for (auto [key, stored] : page.saves) {
    stored.default_version = translated(stored.default_version);
    for (auto& extension : stored.extensions) {
      shift_expiry(extension.expires_ms, kept.uptime_ms);
      for (auto& change : extension.prepared) change.default_version = translated(change.default_version);
    }
    put(key, std::move(stored));
  }
  for (const auto& [id, record] : page.requests) kept.requests.put(id, record);
  for (auto [id, receipt] : page.receipts) {
    receipt.expires_ms += receipt_clock_ms();
    kept.receipts.put(id, std::move(receipt));
  }
  for (const auto& reminder : page.dead_reminders)
    kept.dead_reminders[scoped_name(reminder.key, reminder.name)] = reminder;
}

void key_table::erase_page(std::uint32_t shard) {
  const auto page = page_at(kept.migration_progress.next_in(shard));
  for (const auto& saved : page.saves) put(saved.key, {});
  for (const auto& [id, record] : page.requests) kept.requests.erase(id);
  for (const auto& [id, receipt] : page.receipts) kept.receipts.erase(id);
  for (const auto& reminder : page.dead_reminders)
    kept.dead_reminders.erase(scoped_name(reminder.key, reminder.name));
  kept.migration_progress.note_erased(page.to, page.is_last);
}

void key_table::take_back(const key_table& partition, std::uint32_t shard) {
  while (!migration::contains(kept.migration_progress.erased, shard)) erase_page(shard);
  for (shard_page page{.to = {shard}}; !page.is_last;) {
    page = partition.page_at(page.to);
    import_page(page);
  }
}

}  // namespace bulwark::consensus::keys
