// SPDX-License-Identifier: BSD-3-Clause
#include "host_shards.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus::keys {

void host_shards::reset(std::uint64_t host) {
  host_ = host;
  version_ = 0;
  grants_.assign(shard_count, {});
}

std::size_t host_shards::owned_count() const {
  return static_cast<std::size_t>(std::ranges::count(grants_, host_, &grant::host));
}

key_activation* host_shards::find(const std::string& key) {
  auto& keys = shards_[shard_of(key)].keys;
  const auto found = keys.find(key);
  return found == keys.end() ? nullptr : &found->second;
}

std::pair<key_activation&, bool> host_shards::activate(const std::string& key) {
  const auto shard = shard_of(key);
  const auto [entry, is_new] = shards_[shard].keys.try_emplace(key);
  entry->second.name = &entry->first;
  entry->second.shard = shard;
  return {entry->second, is_new};
}

void host_shards::remove(const key_activation& activation) {
  auto& keys = shards_[activation.shard].keys;
  keys.erase(keys.find(activation.key()));
}

std::vector<key_activation*> host_shards::keys_in(std::uint32_t shard) {
  std::vector<key_activation*> keys;
  for (auto& [key, activation] : shards_[shard].keys) keys.push_back(&activation);
  return keys;
}

void host_shards::end_release(std::uint32_t shard) {
  shards_[shard].releasing_since.reset();
  shards_[shard].served_token = 0;
}

std::vector<std::uint32_t> host_shards::ready_to_give_up() const {
  std::vector<std::uint32_t> ready;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (shards_[shard].is_vacant() && owns(shard)) ready.push_back(shard);
  return ready;
}

bool host_shards::is_ready_to_leave() const {
  return is_leaving_ && std::ranges::all_of(shards_, &local_shard::is_vacant);
}

void host_shards::fill(exchange& command) {
  given_up_ = ready_to_give_up();
  command.given_up = given_up_;
  command.leaves = is_ready_to_leave();
  command.known_version = version_;
}

void host_shards::settle(view& reply) {
  version_ = reply.version;
  if (!reply.grants.empty()) grants_ = std::move(reply.grants);
  if (is_leaving_) return;
  for (const auto shard : given_up_) end_release(shard);
}

migration::shard_mask host_shards::take_newly_served() {
  migration::shard_mask shards = 0;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (const auto token = grants_[shard].token;
        serves(shard) && std::exchange(shards_[shard].served_token, token) != token)
      shards |= migration::mask_of(shard);
  return shards;
}

void host_shards::count_all_as_newly_served() {
  for (auto& shard : shards_) shard.served_token = 0;
}

}  // namespace bulwark::consensus::keys
