// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/key_table.hpp"

#include <algorithm>

namespace bulwark::consensus::keys {

namespace {

constexpr std::size_t due_keys_max = 1024;  ///< in one view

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

void key_table::index::add(const std::string& key, const kept_key& one) {
  bytes += weight_of(key, one);
  if (!one.alarms.empty()) alarms[shard_of(key)].emplace(one.alarms.front().due_ms, key);
}

void key_table::index::remove(const std::string& key, const kept_key& one) {
  bytes -= weight_of(key, one);
  if (!one.alarms.empty()) alarms[shard_of(key)].erase({one.alarms.front().due_ms, key});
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
            .to_give_up = surplus_of(what.host.id),
            .is_full = indexed().bytes >= bytes_max_};
  for (std::uint32_t at = 0; at < shard_count; ++at) {
    const auto& owner = kept.shards[at].owner;
    if (what.known_version != kept.version) seen.grants.push_back(owner);
    if (owner.host != what.host.id) continue;
    for (const auto& [due_ms, key] : indexed().alarms[at]) {
      if (due_ms > what.now_ms || seen.due.size() == due_keys_max) break;
      seen.due.push_back(key);
    }
  }
  std::size_t bytes = 0;
  for (auto key = what.loads.begin(); key != what.loads.end() && bytes < batch_bytes_max; ++key) {
    const auto& all = kept.shards[shard_of(*key)].keys;
    const auto found = all.find(*key);
    bytes += seen.loaded.emplace_back(found == all.end() ? kept_key{} : found->second).size();
  }
  for (const auto& [id, one] : kept.roll.holders) seen.hosts.push_back(one);
  return seen;
}

void key_table::obey(const exchange& what) {
  const auto is_its = [&](std::uint32_t at) {
    return at < shard_count && kept.shards[at].owner.host == what.host.id;
  };
  for (const auto& one : what.saves)
    if (is_its(shard_of(one.key))) store(one);
  for (const auto at : what.given_up)
    if (is_its(at)) free(kept.shards[at]);
  if (what.drains) kept.draining.insert(what.host.id);
  for (const auto& one : what.silent)
    if (kept.roll.dismiss(one)) free_all_of(one.id);
  if (what.leaves && kept.roll.dismiss(what.host)) free_all_of(what.host.id);
  grant_free_shards();
}

void key_table::store(const save& what) {
  auto& all = indexed();
  auto& keys = kept.shards[shard_of(what.key)].keys;
  const auto [place, is_new] = keys.try_emplace(what.key);
  if (!is_new) all.remove(what.key, place->second);
  if (what.what == kept_key{}) return void(keys.erase(place));
  place->second = what.what;
  all.add(what.key, what.what);
}

void key_table::free(shard& one) {
  one.owner = {};
  ++kept.version;
}

void key_table::free_all_of(std::uint64_t host) {
  kept.draining.erase(host);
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
