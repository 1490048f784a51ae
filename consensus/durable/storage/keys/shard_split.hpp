// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "stored_table.hpp"

/// These functions change one key table while some of its shards go to a new group. That group gets a copy of
/// what the table has in memory, and a clone of its rows on disk.
namespace bulwark::consensus::keys {

/// A table that is in memory takes part up to this size, because one command copies its rows.
inline constexpr std::uint64_t split_memory_bytes_max = 1u << 20;

enum class split_fitness : std::uint8_t {
  fit,
  moving_to_disk,
  too_large,  ///< It is in memory.
  too_old,    ///< No host of version 7 has used it.
};

[[nodiscard]] split_fitness fitness_for_split(const stored_table& table);

/// Makes the hosts release these shards, and grants them to nobody again.
void freeze_shards(stored_table& table, migration::shard_mask shards);
/// Returns whether the table has frozen these shards, and has not given them away yet.
[[nodiscard]] bool is_giving(const stored_table& table, migration::shard_mask shards);
/// Lists the hosts that have yet to release one of these shards.
[[nodiscard]] std::vector<holder> hosts_holding(const stored_table& table, migration::shard_mask shards);
/// Evicts a host unless it has renewed its lease. Returns whether it did, and so must lose its guard.
bool evict_silent(stored_table& table, const holder& silent);

/// Turns a copy of the table into that of the new group.
void keep_only(stored_table& copy, migration::shard_mask shards);
/// The table stops answering for these shards. It keeps their rows, which a backup may still need.
void give_away(stored_table& table, migration::shard_mask shards);
/// Removes what it has in memory of these shards, if it has given them away.
void forget_shards(stored_table& table, migration::shard_mask shards);

}  // namespace bulwark::consensus::keys
