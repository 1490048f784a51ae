// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace bulwark::consensus::key_listing {

struct listed_key {
  std::string key{};
  std::string transaction{};  ///< The name of the transaction that has prepared the key, if any.
  std::uint64_t outbox_messages = 0;
  std::string first_receiver{};  ///< "SERVICE/KEY" of the oldest message in the outbox.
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
};

}  // namespace bulwark::consensus::key_listing
