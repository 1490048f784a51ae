// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

// These decide which host has each shard. They use no row.

[[nodiscard]] bool is_owner(const records& kept, const exchange& command, std::uint32_t shard_id);
[[nodiscard]] migration::shard_mask shards_of_host(const records& kept, std::uint64_t host);
void free_shard(records& kept, std::uint32_t shard_id);
/// Forgets a host that has left the lease table, and frees its shards.
void remove_host(records& kept, std::uint64_t host);
void remove_all_hosts(records& kept);
void grant_free_shards(records& kept, std::uint64_t token_floor);
/// Gives new tokens to the shards that the host has had since before there was a floor.
void raise_early_tokens(records& kept, const exchange& command);
/// Returns the shards that the host must release, to rebalance or because they are frozen.
[[nodiscard]] std::vector<std::uint32_t> shards_to_give_up(const records& kept, std::uint64_t host);

}  // namespace bulwark::consensus::keys
