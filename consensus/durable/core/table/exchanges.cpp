// SPDX-License-Identifier: BSD-3-Clause
#include "exchanges.hpp"

#include <algorithm>

#include "core/data/catalog_rules.hpp"
#include "core/data/change_feed.hpp"
#include "earlier_rules.hpp"
#include "key_records.hpp"
#include "shard_grants.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Hosts renew their leases twice in this time, so a larger step is an outage or a jump of the clocks.
constexpr std::int64_t uptime_step_max_ms = 1000;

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

void store_rows(records& kept, table_writer& rows, earlier_rules* earlier, const exchange& command) {
  for (const auto& change : command.extension.requests)
    if (is_owner(kept, command, shard_of_record(change.id))) rows.write(change);
  if (earlier) {
    earlier->store_requests();
    if (kept.revision == 0) earlier->delete_expired_rows();
    earlier->store_records();
  }
  for (const auto& change : command.extension.records)
    if (is_owner(kept, command, shard_of(change.key))) store_change(kept, rows, change);
  for (const auto& reminder : command.dead_reminders)
    if (is_owner(kept, command, shard_of(reminder.key)))
      kept.dead_reminders[scoped_name(reminder.key, reminder.name)] = reminder;
}

void execute_exchange(records& kept, table_writer& rows, earlier_rules* earlier, const exchange& command) {
  if (command.extension.knows_rows || kept.revision > 0) ++kept.revision;
  if (command.retention_ms > 0) register_host(kept, command);
  if (command.receipt_retention_ms > 0) advance_uptime(kept, command);
  store_rows(kept, rows, earlier, command);
  update_catalog(kept, rows, command);

  for (const auto shard_id : command.given_up)
    if (is_owner(kept, command, shard_id)) free_shard(kept, shard_id);
  // The host of a partition drains only for as long as another node leads.
  if (kept.migration_progress.is_partition) kept.draining.erase(command.host.id);
  if (command.drains) kept.draining.insert(command.host.id);
  for (const auto& lost : command.silent) {
    if (!kept.roll.dismiss(lost)) continue;
    if (earlier && kept.revision == 0) earlier->blame_reminders(lost.id);
    remove_host(kept, lost.id);
  }
  if (command.leaves && kept.roll.dismiss(command.host)) remove_host(kept, command.host.id);
  grant_free_shards(kept, command.token_floor);
  raise_early_tokens(kept, command);
  if (earlier && kept.revision == 0) earlier->choose_suspect();
}

void describe_version_2(const records& kept, const table_counters& counters, const exchange& command,
                        view& reply) {
  reply.is_version_2 = true;
  if (command.known_schemas != kept.schemas.by_fingerprint.size())
    for (const auto& [fingerprint, schema] : kept.schemas.by_fingerprint) reply.schemas.push_back(schema);
  if (command.known_defaults != kept.defaults.states.size()) reply.defaults = kept.defaults.states;
  reply.untracked_default = kept.defaults.untracked;
  reply.usage = {counters.key_bytes, counters.request_bytes, kept.dead_reminders.size()};
  if (!kept.dead_reminders.empty()) reply.usage.first_dead_reminder = kept.dead_reminders.begin()->second;
}

void describe_version_3(const table_counters& counters, view& reply) {
  reply.is_version_3 = true;
  reply.usage.request_bytes += counters.receipt_bytes;
  reply.usage.prepared_keys = counters.prepared_keys;
  reply.usage.outbox_messages = counters.outbox_messages;
  reply.usage.dead_messages = counters.dead_messages;
  reply.unfinished_shards = counters.unfinished_shards;
}

}  // namespace

bool needs_reads(const exchange& command) {
  return command.saves.size() + command.handled.size() + command.loads.size() + command.lookups.size() > 0;
}

view apply_exchange(records& kept, table_writer& rows, earlier_rules* earlier, const exchange& command) {
  const auto& progress = kept.migration_progress;
  if (progress.moved == migration::all_shards) return {.has_migrated = true};
  if (!earlier && needs_reads(command)) return {.is_dismissed = true};
  const auto freshness = kept.roll.admit(command.host);
  if (freshness == exchange_is::outdated) return {.is_dismissed = true};
  if (freshness == exchange_is::fresh) execute_exchange(kept, rows, earlier, command);
  const auto counters = rows.counters();
  view reply{.version = kept.version,
             .to_give_up = shards_to_give_up(kept, command.host.id),
             .is_partition = progress.is_partition,
             .is_migrating = progress.frozen != 0,
             .is_version_6 = true,
             .extension = {kept.revision, clocks_of(kept, command.now_ms),
                           counters.reset_bytes + default_history::overhead_bytes + key_bytes_max >
                               default_history::reset_bytes_max}};
  if (command.known_version != kept.version)
    for (const auto& shard_state : kept.shards) reply.grants.push_back(shard_state.owner);
  for (const auto& [id, host] : kept.hosts)
    if (host.is_preemptible) reply.extension.preemptible_hosts.push_back(id);
  for (const auto& [id, host] : kept.roll.holders) reply.hosts.push_back(host);
  if (command.retention_ms > 0) describe_version_2(kept, counters, command, reply);
  if (command.receipt_retention_ms > 0) describe_version_3(counters, reply);

  describe_catalog(kept, command, reply.extension);
  if (!earlier) return reply;
  if (kept.revision == 0) earlier->name_reminders(reply);
  if (!command.loads.empty() || !command.lookups.empty()) earlier->read_for_host(reply);
  return reply;
}

}  // namespace bulwark::consensus::keys
