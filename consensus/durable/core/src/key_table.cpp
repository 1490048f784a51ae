// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/key_table.hpp"

#include <algorithm>

#include "bulwark/consensus/core/crash_policy.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr std::size_t sweep_steps = 32, hurried_sweep_steps = 4096;  ///< in one exchange

std::size_t weight_of(const std::string& key, const kept_key& one) {
  return key_table::overhead_bytes + key.size() + one.size();
}

/// @pre not empty
auto least_loaded(std::map<std::uint64_t, std::uint32_t>& loads) {
  return std::ranges::min_element(loads, {}, [](const auto& one) { return one.second; });
}

}  // namespace

std::uint32_t shard_of(std::string_view key) noexcept {
  std::uint32_t hash = 0x811c9dc5;
  for (const char one : key) hash = (hash ^ static_cast<unsigned char>(one)) * 0x01000193;
  return (hash ^ hash >> 16) % shard_count;
}

std::size_t kept_key::size() const noexcept {
  auto bytes = state.size();
  for (const auto& one : alarms) bytes += 64 + one.name.size();
  for (const auto& one : answers) bytes += 96 + one.request.size() + one.answer.size();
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

void key_table::index::add(const std::string& key, const kept_key& one) {
  bytes += weight_of(key, one);
  if (!one.alarms.empty()) schedule_of(key, one.alarms.front()).emplace(one.alarms.front().due_ms, key);
}

void key_table::index::remove(const std::string& key, const kept_key& one) {
  bytes -= weight_of(key, one);
  if (!one.alarms.empty()) schedule_of(key, one.alarms.front()).erase({one.alarms.front().due_ms, key});
}

key_table::index& key_table::indexed() const {
  if (!index_) {
    index_ = index{};
    for (const auto& part : kept.shards)
      for (const auto& [key, one] : part.keys) index_->add(key, one);
  }
  return *index_;
}

view key_table::apply(const exchange& what) {
  const auto how = kept.roll.admit(what.host);
  if (how == exchange_is::outdated) return {.is_dismissed = true};
  if (how == exchange_is::fresh) obey(what);
  view seen{.version = kept.version,
            .due = due_keys(indexed().alarms, what.host.id, what.now_ms),
            .to_give_up = surplus_of(what.host.id),
            .is_full = indexed().bytes >= bytes_max_};
  if (what.known_version != kept.version)
    for (const auto& part : kept.shards) seen.grants.push_back(part.owner);
  std::size_t bytes = 0;
  for (auto key = what.loads.begin(); key != what.loads.end() && bytes < batch_bytes_max; ++key)
    bytes += seen.loaded.emplace_back(load(*key)).size();
  for (const auto& [id, one] : kept.roll.holders) seen.hosts.push_back(one);
  if (what.retention_ms > 0) complete_view(what, seen);
  return seen;
}

void key_table::complete_view(const exchange& command, view& reply) const {
  reply.is_version_2 = true;
  const auto now_ms = std::min(command.now_ms, common_time(command.now_ms));
  std::size_t bytes = 0;
  for (auto id = command.lookups.begin(); id != command.lookups.end() && bytes < batch_bytes_max; ++id) {
    const auto* found = kept.requests.find(*id, now_ms);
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
  if (kept.defaults.states.empty() && kept.version > 1) kept.defaults.untracked = 1;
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
  for (const auto& [key, request, record] : command.handled)
    if (owns(command.host.id, key))
      kept.requests.put(scoped_name(key, request), {record.message_type, record.answer, expires_ms});
  // Sweeping is faster than inserting, so that only a fraction of the entries have expired.
  const auto steps = (command.needs_room ? hurried_sweep_steps : sweep_steps) + 4 * command.handled.size();
  kept.requests.sweep(std::min(command.now_ms, common_ms), steps);
}

void key_table::obey(const exchange& what) {
  const auto is_its = [&](std::uint32_t at) {
    return at < shard_count && kept.shards[at].owner.host == what.host.id;
  };
  if (what.retention_ms > 0) {
    register_host(what);
    remember_requests(what);
  }
  for (const auto& one : what.saves)
    if (is_its(shard_of(one.key))) store(one);
  for (const auto at : what.given_up)
    if (is_its(at)) free(kept.shards[at]);
  if (what.drains) kept.draining.insert(what.host.id);
  for (const auto& lost : what.silent) {
    if (!kept.roll.dismiss(lost)) continue;
    blame_reminders(lost.id, what.now_ms);
    free_all_of(lost.id);
  }
  if (what.leaves && kept.roll.dismiss(what.host)) free_all_of(what.host.id);
  grant_free_shards();
  choose_suspect(what);
}

void key_table::store(const save& what) {
  auto& all = indexed();
  auto& keys = kept.shards[shard_of(what.key)].keys;
  const bool is_empty = what.what == kept_key{.default_version = what.what.default_version};
  kept.defaults.set(what.key, is_empty ? what.what.default_version : 0);
  keys.before_change(what.key);
  const auto [place, is_new] = keys.try_emplace(what.key);
  if (!is_new) all.remove(what.key, place->second);
  if (is_empty) {
    keys.erase(place);
    return;
  }
  place->second = what.what;
  all.add(what.key, what.what);
}

void key_table::free(shard& one) {
  one.owner = {};
  ++kept.version;
}

void key_table::free_all_of(std::uint64_t host) {
  kept.draining.erase(host);
  kept.hosts.erase(host);
  for (auto& one : kept.shards)
    if (one.owner.host == host) free(one);
}

std::map<std::uint64_t, std::uint32_t> key_table::loads() const {
  std::map<std::uint64_t, std::uint32_t> all;
  for (const auto& [id, one] : kept.roll.holders)
    if (!kept.draining.contains(id)) all[id] = 0;
  for (const auto& one : kept.shards)
    if (const auto its = all.find(one.owner.host); its != all.end()) ++its->second;
  return all;
}

void key_table::grant_free_shards() {
  auto all = loads();
  for (auto& one : kept.shards) {
    if (one.owner.host != 0 || all.empty()) continue;
    auto& [host, has] = *least_loaded(all);
    one.owner = {host, kept.roll.holders.at(host).node, ++kept.version};
    ++has;
  }
}

std::vector<std::uint32_t> key_table::surplus_of(std::uint64_t host) const {
  auto all = loads();
  const auto own = all.find(host);
  if (all.empty()) return {};
  // One that has no more than its share would only have to get the shard back.
  if (own != all.end() &&
      (own->second <= least_loaded(all)->second + 1 || own->second * all.size() <= shard_count))
    return {};
  std::vector<std::uint32_t> its;
  for (std::uint32_t at = 0; at < shard_count; ++at)
    if (kept.shards[at].owner.host == host) its.push_back(at);
  if (own != all.end()) its.resize(1);
  return its;
}

shares key_table::answer(const count&) const {
  std::map<std::uint32_t, host_share> by_node;
  for (const auto& one : kept.shards) {
    auto& its = by_node[one.owner.node];
    its = {one.owner.node, its.shards + 1, its.keys + one.keys.size()};
  }
  shares all{.bytes = indexed().bytes};
  for (const auto& [node, its] : by_node) all.hosts.push_back(its);
  return all;
}

}  // namespace bulwark::consensus::keys
