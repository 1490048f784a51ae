// SPDX-License-Identifier: BSD-3-Clause
#include "shard_grants.hpp"

#include <algorithm>

namespace bulwark::consensus::keys {

namespace {

/// Tokens that were counted from 1 stay below this number, and those that follow the time are above it.
constexpr std::uint64_t early_tokens_end = std::uint64_t{1} << 40;

/// @pre `loads` is not empty.
auto least_loaded(std::map<std::uint64_t, std::uint32_t>& loads) {
  return std::ranges::min_element(loads, {}, [](const auto& entry) { return entry.second; });
}

/// Returns the number of shards of each host that is not draining.
std::map<std::uint64_t, std::uint32_t> host_loads(const records& kept) {
  std::map<std::uint64_t, std::uint32_t> shard_counts;
  for (const auto& [id, host] : kept.roll.holders)
    if (!kept.draining.contains(id)) shard_counts[id] = 0;
  for (const auto& shard_state : kept.shards)
    if (const auto found = shard_counts.find(shard_state.owner.host); found != shard_counts.end())
      ++found->second;
  return shard_counts;
}

std::vector<std::uint32_t> surplus_of(const records& kept, std::uint64_t host) {
  auto shard_counts = host_loads(kept);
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

}  // namespace

bool is_owner(const records& kept, const exchange& command, std::uint32_t shard_id) {
  return shard_id < shard_count && kept.shards[shard_id].owner.host == command.host.id;
}

migration::shard_mask shards_of_host(const records& kept, std::uint64_t host) {
  migration::shard_mask shards = 0;
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id)
    if (kept.shards[shard_id].owner.host == host) shards |= migration::mask_of(shard_id);
  return shards;
}

void free_shard(records& kept, std::uint32_t shard_id) {
  kept.shards[shard_id].owner = {};
  ++kept.version;
  kept.migration_progress.held &= ~migration::mask_of(shard_id);
}

void remove_host(records& kept, std::uint64_t host) {
  kept.draining.erase(host);
  kept.hosts.erase(host);
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id)
    if (kept.shards[shard_id].owner.host == host) free_shard(kept, shard_id);
}

void remove_all_hosts(records& kept) {
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id)
    if (kept.shards[shard_id].owner.host != 0) free_shard(kept, shard_id);
  kept.roll = {};
  kept.hosts.clear();
  kept.draining.clear();
}

void grant_free_shards(records& kept, std::uint64_t token_floor) {
  if (std::ranges::none_of(kept.shards, [](const shard& rows) { return rows.owner.host == 0; })) return;
  const auto& progress = kept.migration_progress;
  auto shard_counts = host_loads(kept);
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id) {
    auto& shard_state = kept.shards[shard_id];
    if (shard_state.owner.host != 0 || shard_counts.empty()) continue;
    if (!migration::contains(progress.served() & ~progress.frozen, shard_id)) continue;
    auto& [host, owned] = *least_loaded(shard_counts);
    kept.version = std::max(kept.version, token_floor);
    shard_state.owner = {host, kept.roll.holders.at(host).node, ++kept.version};
    ++owned;
  }
}

void raise_early_tokens(records& kept, const exchange& command) {
  if (command.token_floor < early_tokens_end) return;
  for (auto& shard_state : kept.shards) {
    if (shard_state.owner.host != command.host.id || shard_state.owner.token >= early_tokens_end) continue;
    kept.version = std::max(kept.version, command.token_floor);
    shard_state.owner.token = ++kept.version;
  }
}

std::vector<std::uint32_t> shards_to_give_up(const records& kept, std::uint64_t host) {
  const auto& progress = kept.migration_progress;
  std::vector<std::uint32_t> shards;
  if (!progress.is_partition || kept.draining.contains(host)) shards = surplus_of(kept, host);
  for (std::uint32_t shard_id = 0; shard_id < shard_count && progress.held != 0; ++shard_id)
    if (migration::contains(progress.held, shard_id) && kept.shards[shard_id].owner.host == host)
      shards.push_back(shard_id);
  return shards;
}

}  // namespace bulwark::consensus::keys
