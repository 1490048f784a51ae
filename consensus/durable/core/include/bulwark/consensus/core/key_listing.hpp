// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bulwark/consensus/core/key_extension.hpp"

namespace bulwark::consensus::key_listing {

/// Describes the oldest entry of an outbox for one receiver.
struct next_message {
  keys::outgoing_kind kind = keys::outgoing_kind::message;
  std::string service{};
  std::string key{};
  std::string type{};
  keys::outbox_position position{};
  std::uint32_t followers = 0;  ///< This many later entries wait for it.
  std::uint8_t crashes = 0;
  std::int64_t dead_since_ms = 0;
  packed value{};  ///< This is left out above listed_value_bytes_max.
};

inline constexpr std::size_t listed_value_bytes_max = 1024;

inline constexpr std::size_t next_messages_max = 16;

struct listed_key {
  std::string key{};
  std::string transaction{};  ///< The name of the transaction that has prepared the key, if any.
  std::uint64_t outbox_messages = 0;
  std::string first_receiver{};               ///< "SERVICE/KEY" of the oldest message in the outbox.
  std::vector<next_message> next_messages{};  ///< Dead letters come first. It was added in version 6.
};

struct key_page {
  std::vector<listed_key> keys{};
  std::map<std::string, std::uint64_t> label_counts{};  ///< This covers the whole table.
};

inline constexpr std::uint32_t page_size_max = 1000;

/// Lists the keys with a label in ascending order. Without a label, it lists the unfinished keys, shard by
/// shard.
struct list_keys {
  using answer = key_page;
  std::string label{};
  std::uint64_t shards = ~std::uint64_t{0};  ///< Selects the shards, with one bit for each.
  std::string after{};                       ///< The last key of the previous page.
  std::uint32_t count = page_size_max;

  // Version 6
  bool with_messages = false;  ///< Fills listed_key::next_messages.
  bool only_dead_letters = false;
};

}  // namespace bulwark::consensus::key_listing
