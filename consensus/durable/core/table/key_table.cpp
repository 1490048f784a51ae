// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "bulwark/consensus/core/key_table.hpp"
#include "earlier_rules.hpp"
#include "key_records.hpp"
#include "shard_grants.hpp"
#include "shard_pages.hpp"
#include "table_queries.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Hosts renew their leases twice in this time, so a larger step is an outage or a jump of the clocks.
constexpr std::int64_t uptime_step_max_ms = 1000;

bool is_owner(const records& kept, const exchange& command, std::uint32_t shard_id) {
  return shard_id < shard_count && kept.shards[shard_id].owner.host == command.host.id;
}

void register_host(records& kept, const exchange& command) {
  auto& host = kept.hosts[command.host.id];
  host.now_ms = command.now_ms;
  host.is_preemptible = command.extension.is_preemptible;
  kept.schemas.add(command.schemas);
  // If shards were granted before, that was under version 1, which kept no notes of reset keys.
  if (kept.defaults.states.empty() && kept.version > 1 && !kept.migration_progress.is_partition)
    kept.defaults.untracked = 1;
  if (kept.defaults.untracked == 0) kept.defaults.untracked = command.extension.untracked_default;
  kept.defaults.add(command.default_state);
}

void advance_uptime(records& kept, const exchange& command) {
  const auto now_ms = clocks_of(kept, command.now_ms).requests_ms;
  const auto step_ms = std::clamp<std::int64_t>(now_ms - kept.last_clock_ms, 0, uptime_step_max_ms);
  kept.uptime_ms += step_ms;
  if (command.keeps_receipts) kept.receipt_pause_ms += step_ms;
  kept.last_clock_ms = now_ms;
}

void store_requests(const records& kept, row_writer rows, const exchange& command) {
  for (const auto& [id, replaces, record] : command.extension.requests)
    if (is_owner(kept, command, shard_of_record(id))) rows.write(id, replaces, record);
  if (command.handled.empty()) return;
  const auto clocks = clocks_of(kept, command.now_ms);
  for (const auto& [key, name, record, is_receipt] : command.handled) {
    if (!is_owner(kept, command, shard_of(key))) continue;
    const auto id = is_receipt ? receipt_name(key, name) : scoped_name(key, name);
    if (is_receipt && command.receipt_retention_ms > 0) {
      rows.read_and_write(id, request_record{.expires_ms = clocks.receipts_ms + command.receipt_retention_ms,
                                             .delivered = record.delivered});
    } else if (!is_receipt && command.retention_ms > 0) {
      rows.read_and_write(
          id, request_record{record.message_type, record.answer,
                             std::max(command.now_ms, clocks.requests_ms) + command.retention_ms});
    }
  }
}

void store_record(const records& kept, row_writer rows, const save& update) {
  auto stored = update.what;
  if (kept.revision == 0 || stored.extension().expires_ms == 0) set_expiry(stored, kept.uptime_ms);
  rows.read_and_write(update.key, std::move(stored));
}

void execute_exchange(records& kept, row_index& index, const exchange& command) {
  if (command.extension.knows_rows || kept.revision > 0) ++kept.revision;
  std::optional<earlier_rules> earlier;
  if (kept.revision == 0) earlier.emplace(kept, index, command);

  if (command.retention_ms > 0) register_host(kept, command);
  if (command.receipt_retention_ms > 0) advance_uptime(kept, command);
  store_requests(kept, {kept, index}, command);
  if (earlier) earlier->delete_expired_rows();
  for (const auto& update : command.saves)
    if (is_owner(kept, command, shard_of(update.key))) store_record(kept, {kept, index}, update);
  for (const auto& change : command.extension.records)
    if (is_owner(kept, command, shard_of(change.key))) row_writer{kept, index}.write(change);
  for (const auto& reminder : command.dead_reminders)
    if (is_owner(kept, command, shard_of(reminder.key)))
      kept.dead_reminders[scoped_name(reminder.key, reminder.name)] = reminder;

  for (const auto shard_id : command.given_up)
    if (is_owner(kept, command, shard_id)) free_shard(kept, shard_id);
  // The host of a partition drains only for as long as another node leads.
  if (kept.migration_progress.is_partition) kept.draining.erase(command.host.id);
  if (command.drains) kept.draining.insert(command.host.id);
  for (const auto& lost : command.silent) {
    if (!kept.roll.dismiss(lost)) continue;
    if (earlier) earlier->blame_reminders(lost.id);
    remove_host(kept, lost.id);
  }
  if (command.leaves && kept.roll.dismiss(command.host)) remove_host(kept, command.host.id);
  grant_free_shards(kept, command.token_floor);
  raise_early_tokens(kept, command);
  if (earlier) earlier->choose_suspect();
}

void describe_version_2(const records& kept, const row_index& index, const exchange& command, view& reply) {
  reply.is_version_2 = true;
  if (command.known_schemas != kept.schemas.by_fingerprint.size())
    for (const auto& [fingerprint, schema] : kept.schemas.by_fingerprint) reply.schemas.push_back(schema);
  if (command.known_defaults != kept.defaults.states.size()) reply.defaults = kept.defaults.states;
  reply.untracked_default = kept.defaults.untracked;
  reply.usage = {index.key_bytes, kept.requests.bytes, kept.dead_reminders.size()};
  if (!kept.dead_reminders.empty()) reply.usage.first_dead_reminder = kept.dead_reminders.begin()->second;
}

void describe_version_3(const records& kept, const row_index& index, view& reply) {
  reply.is_version_3 = true;
  reply.usage.request_bytes += kept.receipts.bytes;
  reply.usage.prepared_keys = index.prepared_keys;
  reply.usage.outbox_messages = index.outbox_messages;
  reply.usage.dead_messages = index.dead_messages;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (!index.shards[shard].unfinished.empty()) reply.unfinished_shards |= std::uint64_t{1} << shard;
}

}  // namespace

const row_index& key_table::index() const {
  if (!index_) index_ = build_index(kept);
  return *index_;
}

row_index& key_table::index_to_change() {
  static_cast<void>(index());
  return *index_;
}

view key_table::apply(const exchange& command) {
  const auto& progress = kept.migration_progress;
  if (progress.moved == migration::all_shards) return {.has_migrated = true};
  const auto freshness = kept.roll.admit(command.host);
  if (freshness == exchange_is::outdated) return {.is_dismissed = true};
  if (freshness == exchange_is::fresh) execute_exchange(kept, index_to_change(), command);
  view reply{.version = kept.version,
             .to_give_up = shards_to_give_up(kept, command.host.id),
             .is_full = index().key_bytes >= bytes_max_,
             .is_partition = progress.is_partition,
             .is_migrating = progress.frozen != 0,
             .is_version_6 = true,
             .extension = {kept.revision, clocks_of(kept, command.now_ms),
                           kept.defaults.reset_bytes + default_history::overhead_bytes + key_bytes_max >
                               default_history::reset_bytes_max}};
  if (command.known_version != kept.version)
    for (const auto& shard_state : kept.shards) reply.grants.push_back(shard_state.owner);
  for (const auto& [id, host] : kept.hosts)
    if (host.is_preemptible) reply.extension.preemptible_hosts.push_back(id);
  for (const auto& [id, host] : kept.roll.holders) reply.hosts.push_back(host);
  if (command.retention_ms > 0) describe_version_2(kept, index(), command, reply);
  if (command.receipt_retention_ms > 0) describe_version_3(kept, index(), reply);

  const earlier_rules earlier{kept, index_to_change(), command};
  if (kept.revision == 0) earlier.name_reminders(reply);
  if (!command.loads.empty() || !command.lookups.empty()) earlier.read_for_host(reply);
  return reply;
}

std::uint64_t key_table::apply(const commit_saves& command) {
  for (const auto& change : command.saves) row_writer{kept, index_to_change()}.write(change);
  return ++kept.revision;
}

bool key_table::apply(const delete_dead_reminder& command) {
  kept.migration_progress.require_served(shard_of(command.key));
  return kept.dead_reminders.erase(scoped_name(command.key, command.name)) > 0;
}

// -- queries

found_rows key_table::answer(const read_rows& query) const {
  if (kept.revision == 0 || !kept.roll.holders.contains(query.host)) return {};
  return row_reader{kept, index()}.read(query);
}

shares key_table::answer(const count& query) const { return count_keys(kept, index(), query); }

dead_reminder_page key_table::answer(const list_dead_reminders& query) const {
  return find_dead_reminders(kept, query);
}

key_listing::key_page key_table::answer(const key_listing::list_keys& query) const {
  return find_listed_keys(kept, index(), query);
}

key_scan::scan_reply key_table::answer(const key_scan::scan_query& query) const {
  return scan_records(kept, query);
}

// -- migration

migration::progress key_table::apply(const migration::step& command) {
  auto& progress = kept.migration_progress;
  if (command.shard >= shard_count) return progress;
  if (progress.apply(command.requested, command.shard, kept.shards[command.shard].owner.host != 0))
    erase_page(kept, {kept, index_to_change()}, command.shard);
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
    for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id) free_shard(kept, shard_id);
  if (kept.migration_progress.accept_page(page.from, page.to, page.is_last))
    import_page(kept, {kept, index_to_change()}, page);
  return kept.migration_progress;
}

shard_page key_table::answer(const migration::read_page& query) const {
  kept.migration_progress.require_frozen(query.from.shard);
  return page_at(kept, query.from);
}

void key_table::take_back(const key_table& partition, std::uint32_t shard) {
  const row_writer rows{kept, index_to_change()};
  while (!migration::contains(kept.migration_progress.erased, shard)) erase_page(kept, rows, shard);
  for (shard_page page{.to = {shard}}; !page.is_last;) {
    page = page_at(partition.kept, page.to);
    import_page(kept, rows, page);
  }
}

}  // namespace bulwark::consensus::keys
