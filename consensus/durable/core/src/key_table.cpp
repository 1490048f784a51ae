// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/key_table.hpp"

#include <algorithm>

#include "bulwark/consensus/core/crash_policy.hpp"

namespace bulwark::consensus::keys {

namespace {

/// The number of stored requests that one exchange checks for expiry.
constexpr std::size_t sweep_steps = 32, hurried_sweep_steps = 4096;

/// Tokens that were counted from 1 stay below this number, and those that follow the time are above it.
constexpr std::uint64_t early_tokens_end = std::uint64_t{1} << 40;

std::size_t weight_of(const std::string& key, const kept_key& stored) {
  return key_table::overhead_bytes + key.size() + stored.size();
}

/// @pre `loads` is not empty.
auto least_loaded(std::map<std::uint64_t, std::uint32_t>& loads) {
  return std::ranges::min_element(loads, {}, [](const auto& entry) { return entry.second; });
}

}  // namespace

std::uint32_t shard_of(std::string_view key) noexcept {
  std::uint32_t hash = 0x811c9dc5;
  for (const char character : key) hash = (hash ^ static_cast<unsigned char>(character)) * 0x01000193;
  return (hash ^ hash >> 16) % shard_count;
}

std::size_t kept_key::size() const noexcept {
  auto bytes = state.size();
  for (const auto& pending : alarms) bytes += 64 + pending.name.size();
  for (const auto& reply : answers) bytes += 96 + reply.request.size() + reply.answer.size();
  for (const auto& extra : extensions) bytes += extra.size();
  return bytes;
}

std::string scoped_name(std::string_view key, std::string_view name) {
  std::string scoped(1, static_cast<char>(key.size()));
  return scoped.append(key).append(name);
}

void default_history::add(const packed& state) {
  if (state.form.empty() || std::ranges::count(states, state) > 0) return;
  auto total = state.size();
  for (const auto& known : states) total += overhead_bytes + known.size();
  if (total <= states_bytes_max) states.push_back(state);
}

void default_history::set(const std::string& key, std::uint32_t version) {
  if (version == 0 && !reset_keys.contains(key)) return;
  const auto weight = overhead_bytes + key.size();
  reset_keys.before_change(key);
  reset_bytes -= weight * reset_keys.erase(key);
  if (version == 0) return;
  if (reset_bytes + weight <= reset_bytes_max) {
    reset_keys[key] = version;
    reset_bytes += weight;
  } else if (untracked == 0) {
    untracked = version;
  }
}

key_table::index::schedule& key_table::index::schedule_of(const std::string& key, const alarm& first) {
  auto& schedules = crash_policy::is_suspect(first.crashes) ? suspects : alarms;
  return schedules[shard_of(key)];
}

void key_table::index::add(const std::string& key, const kept_key& stored) {
  bytes += weight_of(key, stored);
  for (const auto& extension : stored.extensions) add_extension(key, extension);
  if (!stored.alarms.empty())
    schedule_of(key, stored.alarms.front()).emplace(stored.alarms.front().due_ms, key);
}

void key_table::index::remove(const std::string& key, const kept_key& stored) {
  bytes -= weight_of(key, stored);
  for (const auto& extension : stored.extensions) remove_extension(key, extension);
  if (!stored.alarms.empty())
    schedule_of(key, stored.alarms.front()).erase({stored.alarms.front().due_ms, key});
}

key_table::index& key_table::indexed() const {
  if (!index_) {
    index_ = index{};
    for (const auto& shard_state : kept.shards)
      for (const auto& [key, stored] : shard_state.keys) index_->add(key, stored);
  }
  return *index_;
}

view key_table::apply(const exchange& command) {
  const auto& progress = kept.migration_progress;
  if (progress.moved == migration::all_shards) return {.has_migrated = true};
  const auto freshness = kept.roll.admit(command.host);
  if (freshness == exchange_is::outdated) return {.is_dismissed = true};
  if (freshness == exchange_is::fresh) execute(command);
  view reply{.version = kept.version,
             .due = due_keys(indexed().alarms, command.host.id, command.now_ms),
             .to_give_up = shards_to_give_up(command.host.id),
             .is_full = indexed().bytes >= bytes_max_,
             .is_partition = progress.is_partition,
             .is_migrating = progress.frozen != 0,
             .is_version_6 = true};
  if (command.known_version != kept.version)
    for (const auto& shard_state : kept.shards) reply.grants.push_back(shard_state.owner);
  std::size_t bytes = 0;
  for (auto key = command.loads.begin(); key != command.loads.end() && bytes < batch_bytes_max; ++key)
    bytes += reply.loaded.emplace_back(load(*key)).size();
  for (const auto& [id, host] : kept.roll.holders) reply.hosts.push_back(host);
  if (command.retention_ms > 0) complete_view(command, reply);
  if (command.receipt_retention_ms > 0) describe_extensions(reply);
  return reply;
}

void key_table::complete_view(const exchange& command, view& reply) const {
  reply.is_version_2 = true;
  const auto now_ms = std::min(command.now_ms, common_time(command.now_ms));
  std::size_t bytes = 0;
  for (auto id = command.lookups.begin(); id != command.lookups.end() && bytes < batch_bytes_max; ++id) {
    const auto* found =
        id->starts_with('\0') ? kept.receipts.find(*id, receipt_clock_ms()) : kept.requests.find(*id, now_ms);
    bytes += reply.requests.emplace_back(found ? *found : request_record{}).size();
  }
  if (command.known_schemas != kept.schemas.by_fingerprint.size())
    for (const auto& [fingerprint, schema] : kept.schemas.by_fingerprint) reply.schemas.push_back(schema);
  if (command.known_defaults != kept.defaults.states.size()) reply.defaults = kept.defaults.states;
  reply.untracked_default = kept.defaults.untracked;
  reply.has_suspects = !due_keys(indexed().suspects, command.host.id, command.now_ms).empty();
  if (kept.hosts.contains(command.host.id)) reply.isolated_key = kept.hosts.at(command.host.id).isolated_key;
  reply.usage = {indexed().bytes, kept.requests.bytes, kept.dead_reminders.size()};
  if (!kept.dead_reminders.empty()) reply.usage.first_dead_reminder = kept.dead_reminders.begin()->second;
}

kept_key key_table::load(const std::string& key) const {
  const auto& keys = kept.shards[shard_of(key)].keys;
  if (const auto found = keys.find(key); found != keys.end()) return found->second;
  const auto& reset_keys = kept.defaults.reset_keys;
  if (const auto found = reset_keys.find(key); found != reset_keys.end())
    return {.default_version = found->second};
  return {};
}

bool key_table::owns(std::uint64_t host, const std::string& key) const {
  return kept.shards[shard_of(key)].owner.host == host;
}

void key_table::register_host(const exchange& command) {
  kept.hosts[command.host.id].now_ms = command.now_ms;
  kept.schemas.add(command.schemas);
  // If shards were granted before, that was under version 1, which kept no notes of reset keys.
  if (kept.defaults.states.empty() && kept.version > 1 && !kept.migration_progress.is_partition)
    kept.defaults.untracked = 1;
  kept.defaults.add(command.default_state);
}

std::int64_t key_table::common_time(std::int64_t own_ms) const {
  if (kept.hosts.empty()) return own_ms;
  std::vector<std::int64_t> clocks;
  clocks.reserve(kept.hosts.size());
  for (const auto& [id, host] : kept.hosts) clocks.push_back(host.now_ms);
  std::ranges::sort(clocks);
  return clocks[(clocks.size() - 1) / 2];
}

void key_table::remember_requests(const exchange& command) {
  const auto common_ms = common_time(command.now_ms);
  const auto expires_ms = std::max(command.now_ms, common_ms) + command.retention_ms;
  for (const auto& [key, request, record, is_receipt] : command.handled)
    if (!is_receipt && owns(command.host.id, key))
      kept.requests.put(scoped_name(key, request), {record.message_type, record.answer, expires_ms});
  // Sweeping is faster than inserting, so that only a fraction of the entries have expired.
  const auto steps = (command.needs_room ? hurried_sweep_steps : sweep_steps) + 4 * command.handled.size();
  kept.requests.sweep(std::min(command.now_ms, common_ms), steps);
}

void key_table::execute(const exchange& command) {
  const auto is_owned = [&](std::uint32_t shard_id) {
    return shard_id < shard_count && kept.shards[shard_id].owner.host == command.host.id;
  };
  if (command.retention_ms > 0) {
    register_host(command);
    remember_requests(command);
  }
  if (command.receipt_retention_ms > 0) {
    advance_uptime(command);
    remember_receipts(command);
    delete_expired_keys(hurried_sweep_steps / 8 + command.saves.size());
  }
  for (const auto& update : command.saves)
    if (is_owned(shard_of(update.key))) store(update);
  for (const auto& reminder : command.dead_reminders)
    if (is_owned(shard_of(reminder.key)))
      kept.dead_reminders[scoped_name(reminder.key, reminder.name)] = reminder;
  for (const auto shard_id : command.given_up)
    if (is_owned(shard_id)) free(kept.shards[shard_id]);
  // The host of a partition drains only for as long as another node leads.
  if (kept.migration_progress.is_partition) kept.draining.erase(command.host.id);
  if (command.drains) kept.draining.insert(command.host.id);
  for (const auto& lost : command.silent) {
    if (!kept.roll.dismiss(lost)) continue;
    blame_reminders(lost.id, command.now_ms);
    free_all_of(lost.id);
  }
  if (command.leaves && kept.roll.dismiss(command.host)) free_all_of(command.host.id);
  grant_free_shards(command.token_floor);
  raise_early_tokens(command);
  choose_suspect(command);
}

void key_table::store(const save& update) {
  auto stored = update.what;
  for (auto& extension : stored.extensions) set_expiry(extension);
  put(update.key, std::move(stored));
}

void key_table::put(const std::string& key, kept_key stored) {
  auto& usage = indexed();
  auto& keys = kept.shards[shard_of(key)].keys;
  const bool is_empty = stored == kept_key{.default_version = stored.default_version};
  kept.defaults.set(key, is_empty ? stored.default_version : 0);
  keys.before_change(key);
  const auto [entry, is_new] = keys.try_emplace(key);
  if (!is_new) usage.remove(key, entry->second);
  if (is_empty) {
    keys.erase(entry);
    return;
  }
  entry->second = std::move(stored);
  usage.add(key, entry->second);
}

void key_table::free(shard& released) {
  released.owner = {};
  ++kept.version;
  kept.migration_progress.held &=
      ~migration::mask_of(static_cast<std::uint32_t>(&released - kept.shards.data()));
}

void key_table::free_all_of(std::uint64_t host) {
  kept.draining.erase(host);
  kept.hosts.erase(host);
  for (auto& shard_state : kept.shards)
    if (shard_state.owner.host == host) free(shard_state);
}

std::map<std::uint64_t, std::uint32_t> key_table::loads() const {
  std::map<std::uint64_t, std::uint32_t> shard_counts;
  for (const auto& [id, host] : kept.roll.holders)
    if (!kept.draining.contains(id)) shard_counts[id] = 0;
  for (const auto& shard_state : kept.shards)
    if (const auto found = shard_counts.find(shard_state.owner.host); found != shard_counts.end())
      ++found->second;
  return shard_counts;
}

void key_table::raise_early_tokens(const exchange& command) {
  if (command.token_floor < early_tokens_end) return;
  for (auto& shard_state : kept.shards) {
    if (shard_state.owner.host != command.host.id || shard_state.owner.token >= early_tokens_end) continue;
    kept.version = std::max(kept.version, command.token_floor);
    shard_state.owner.token = ++kept.version;
  }
}

void key_table::grant_free_shards(std::uint64_t token_floor) {
  auto shard_counts = loads();
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id) {
    auto& shard_state = kept.shards[shard_id];
    if (shard_state.owner.host != 0 || shard_counts.empty()) continue;
    if (!migration::contains(kept.migration_progress.served(), shard_id)) continue;
    auto& [host, owned] = *least_loaded(shard_counts);
    kept.version = std::max(kept.version, token_floor);
    shard_state.owner = {host, kept.roll.holders.at(host).node, ++kept.version};
    ++owned;
  }
}

std::vector<std::uint32_t> key_table::surplus_of(std::uint64_t host) const {
  auto shard_counts = loads();
  const auto own = shard_counts.find(host);
  if (shard_counts.empty()) return {};
  // A host with no more than its fair share keeps its shards, because it would only get them back.
  if (own != shard_counts.end() && (own->second <= least_loaded(shard_counts)->second + 1 ||
                                    own->second * shard_counts.size() <= shard_count))
    return {};
  std::vector<std::uint32_t> surplus;
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id)
    if (kept.shards[shard_id].owner.host == host) surplus.push_back(shard_id);
  if (own != shard_counts.end()) surplus.resize(1);
  return surplus;
}

shares key_table::answer(const count& query) const {
  kept.migration_progress.require_not_moved(query.shards);
  std::map<std::uint32_t, host_share> by_node;
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id) {
    if (!migration::contains(query.shards, shard_id)) continue;
    const auto& shard_state = kept.shards[shard_id];
    auto& share = by_node[shard_state.owner.node];
    share = {shard_state.owner.node, share.shards + 1, share.keys + shard_state.keys.size()};
  }
  shares reply{.bytes = indexed().bytes};
  for (const auto& [node, share] : by_node) reply.hosts.push_back(share);
  return reply;
}

}  // namespace bulwark::consensus::keys
