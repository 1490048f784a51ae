// SPDX-License-Identifier: BSD-3-Clause
#include "shard_pages.hpp"

#include <algorithm>

#include "bulwark/consensus/core/key_table.hpp"
#include "core/data/catalog_rules.hpp"
#include "core/src/page_walker.hpp"
#include "key_records.hpp"
#include "shard_grants.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Moves an expiry time to another clock. The time 0 means "never", so it is neither changed nor produced.
void shift_expiry(std::int64_t& expires_ms, std::int64_t offset_ms) {
  if (expires_ms != 0) expires_ms = std::max<std::int64_t>(expires_ms + offset_ms, 1);
}

/// Adds the default states of another table, and returns the version here for each version there.
std::vector<std::uint32_t> adopt_defaults(std::vector<packed>& own, const std::vector<packed>& others) {
  std::vector<std::uint32_t> versions{0};
  for (const auto& state : others) {
    if (!std::ranges::contains(own, state)) own.push_back(state);
    versions.push_back(static_cast<std::uint32_t>(std::ranges::find(own, state) - own.begin()) + 1);
  }
  return versions;
}

/// `store` takes a key and its record, or the ID of a request and its record.
void import_with(records& kept, table_writer& rows, const shard_page& page, const auto& store) {
  if (page.from == migration::position{page.from.shard}) {
    import_catalog(kept, page.from.shard, page.indexes);
    kept.shards[page.from.shard].feed = page.feed;
  }
  for (const auto& [name, value] : page.elements) rows.write_element(name, value);
  kept.version = std::max(kept.version, page.version);
  kept.schemas.add(page.schemas);
  const auto versions = adopt_defaults(kept.defaults.states, page.defaults);
  const auto translated = [&](std::uint32_t version) {
    return version < versions.size() ? versions[version] : version;
  };
  if (kept.defaults.untracked == 0) kept.defaults.untracked = translated(page.untracked_default);
  for (const auto& saved : page.saves) {
    auto stored = saved.what;
    stored.default_version = translated(stored.default_version);
    for (auto& extension : stored.extensions) {
      shift_expiry(extension.expires_ms, kept.uptime_ms);
      for (auto& change : extension.prepared) change.default_version = translated(change.default_version);
    }
    store(saved.key, std::move(stored));
  }
  for (const auto& [id, record] : page.requests) store(id, record);
  const auto receipts_ms = clocks_of(kept, 0).receipts_ms;
  for (auto [id, receipt] : page.receipts) {
    receipt.expires_ms += receipts_ms;
    store(id, std::move(receipt));
  }
  for (const auto& reminder : page.dead_reminders)
    kept.dead_reminders[scoped_name(reminder.key, reminder.name)] = reminder;
}

}  // namespace

void make_times_relative(shard_page& page, const table_clocks& clocks) {
  for (auto& saved : page.saves)
    for (auto& extension : saved.what.extensions) shift_expiry(extension.expires_ms, -clocks.keys_ms);
  for (auto& [id, receipt] : page.receipts) receipt.expires_ms -= clocks.receipts_ms;
}

shard_page page_at(const records& kept, const migration::position& from) {
  shard_page page{.from = from,
                  .version = kept.version,
                  .defaults = kept.defaults.states,
                  .untracked_default = kept.defaults.untracked};
  // No host has made the note of register_host() yet.
  if (page.defaults.empty() && kept.version > 1 && !kept.migration_progress.is_partition)
    page.untracked_default = 1;
  for (const auto& [fingerprint, schema] : kept.schemas.by_fingerprint) page.schemas.push_back(schema);

  if (from == migration::position{from.shard}) {
    page.indexes = kept.catalog.indexes;
    page.feed = kept.shards[from.shard].feed;
  }
  migration::page_walker walker{from};
  walker.walk(kept.shards[from.shard].keys, [&](const std::string& key, const kept_key& stored) {
    page.saves.push_back({key, stored});
    return key_table::overhead_bytes + key.size() + stored.size();
  });
  walker.walk(kept.defaults.reset_keys, [&](const std::string& key, std::uint32_t version) -> std::size_t {
    if (shard_of(key) != from.shard) return 0;
    page.saves.push_back({key, {.default_version = version}});
    return key_table::overhead_bytes + key.size();
  });
  const auto copy_to = [&](std::map<std::string, request_record>& target) {
    return [&](const std::string& id, const request_record& record) -> std::size_t {
      if (shard_of_record(id) != from.shard) return 0;
      target.emplace_hint(target.end(), id, record);
      return key_table::overhead_bytes + id.size() + record.size();
    };
  };
  walker.walk(kept.requests.entries, copy_to(page.requests));
  walker.walk(kept.receipts.entries, copy_to(page.receipts));
  make_times_relative(page, clocks_of(kept, 0));
  walker.walk(kept.dead_reminders, [&](const std::string& id, const dead_reminder& reminder) -> std::size_t {
    if (shard_of_record(id) != from.shard) return 0;
    page.dead_reminders.push_back(reminder);
    return key_table::overhead_bytes + id.size();
  });
  // A table on disk has no elements here, and uses this section for its rows.
  if (const auto& elements = kept.shards[from.shard].elements; !elements.empty())
    walker.walk(elements, [&](const std::string& name, const std::string& value) {
      page.elements.emplace_hint(page.elements.end(), name, value);
      return key_table::overhead_bytes + name.size() + value.size();
    });
  page.to = walker.next();
  page.is_last = walker.is_finished();
  return page;
}

bool accept_page(records& kept, const shard_page& page) {
  // A table cannot know that it belongs to a partition before its first page, so it may have granted shards.
  if (!kept.migration_progress.is_partition)
    for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id) free_shard(kept, shard_id);
  return kept.migration_progress.accept_page(page.from, page.to, page.is_last);
}

void import_page(records& kept, row_writer rows, const shard_page& page) {
  import_with(kept, rows, page,
              [&](const std::string& name, auto record) { rows.read_and_write(name, std::move(record)); });
}

void import_new_rows(records& kept, table_writer& rows, const shard_page& page) {
  import_with(kept, rows, page, [&]<class Record>(const std::string& name, Record record) {
    if constexpr (std::is_same_v<Record, kept_key>) {
      rows.write(record_change{name, std::move(record)});
    } else {
      rows.write(request_change{name, {}, std::move(record)});
    }
  });
}

void erase_page(records& kept, row_writer rows, std::uint32_t shard) {
  const auto page = page_at(kept, kept.migration_progress.next_in(shard));
  for (const auto& saved : page.saves) rows.read_and_write(saved.key, kept_key{});
  for (const auto& [id, record] : page.requests) rows.read_and_write(id, request_record{});
  for (const auto& [id, receipt] : page.receipts) rows.read_and_write(id, request_record{});
  for (const auto& [name, value] : page.elements) rows.write_element(name, {});
  for (const auto& reminder : page.dead_reminders)
    kept.dead_reminders.erase(scoped_name(reminder.key, reminder.name));
  kept.migration_progress.note_erased(page.to, page.is_last);
}

void erase_shards(records& kept, row_writer rows, migration::shard_mask shards) {
  const auto erase_from = [&](const auto& stored, auto shard_of_name, const auto& blank) {
    for (auto next = stored.begin(); next != stored.end();)
      if (const auto& name = (next++)->first; migration::contains(shards, shard_of_name(name)))
        rows.read_and_write(std::string{name}, blank);
  };
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (!migration::contains(shards, shard)) continue;
    erase_from(kept.shards[shard].keys, shard_of, kept_key{});
    for (const auto& elements = kept.shards[shard].elements; !elements.empty();)
      rows.write_element(std::string{elements.begin()->first}, {});
  }
  erase_from(kept.defaults.reset_keys, shard_of, kept_key{});
  erase_from(kept.requests.entries, shard_of_record, request_record{});
  erase_from(kept.receipts.entries, shard_of_record, request_record{});
  std::erase_if(kept.dead_reminders, [shards](const auto& entry) {
    return migration::contains(shards, shard_of_record(entry.first));
  });
}

}  // namespace bulwark::consensus::keys
