// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <vector>

#include "bulwark/consensus/core/lease_table.hpp"
#include "split_state.hpp"

/// Defines and encodes what the group that splits stores in its log and its snapshots.
namespace bulwark::consensus::splits {

inline constexpr std::string_view split_mark =
    "\xff\xff\xff\xff"
    "bwsp";
inline constexpr char saved_split_mark = static_cast<char>(0xf8);

/// Each step may be repeated, also after later ones.
enum class split_step : std::uint8_t {
  check = 1,  ///< This only reports what keeps the group from splitting, and whether it has.
  seal,       ///< This freezes the shards, and stores their seed if no host has any of them.
  drop,       ///< This gives up the seed and the rows. Many jobs take several commands.
};

struct split_command {
  split_step step{};
  std::uint32_t child = 0;
  migration::shard_mask shards = 0;
  std::vector<holder> silent{};  ///< These hosts are evicted, because nothing else may do that in time.
};

struct split_reply {
  std::string obstacle{};         ///< If this is not empty, it says why the shards are not frozen.
  std::vector<holder> holding{};  ///< These hosts have yet to release a shard.
  bool is_sealed = false;         ///< Only `check` sets this.
};

/// Asks the root for the jobs of a sealed table from this ID on; see job_handover.hpp for the reply.
struct job_query {
  std::string table{};
  std::string from{};
};

/// The command and the query begin with split_mark, which their decoders do not expect.
[[nodiscard]] bytes encode(const split_command& command);
[[nodiscard]] bytes encode(const job_query& query);
[[nodiscard]] bytes encode(const split_reply& reply);
[[nodiscard]] bytes encode(const split_state& state);
[[nodiscard]] std::optional<split_command> decode_command(std::string_view encoded);
[[nodiscard]] std::optional<job_query> decode_query(std::string_view encoded);
[[nodiscard]] std::optional<split_reply> decode_reply(std::string_view encoded);
[[nodiscard]] std::optional<split_state> decode_state(std::string_view encoded);

}  // namespace bulwark::consensus::splits
