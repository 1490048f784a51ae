// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "bulwark/consensus/core/key_messages.hpp"
#include "core/rows/row_view.hpp"
#include "data_messages.hpp"

/// Defines the rows of indexes, collections and the change feed. They are the same in memory and on disk,
/// where their names get a prefix. The decoders throw rows::damaged_row.
namespace bulwark::consensus::keys {

/// The name of an index row is the entry and the key. The rows of all shards are in one order, so a query
/// needs one seek. The value begins with the shard, by which a replica erases the rows that have left it.
struct entry_row {
  /// The result points into `name`.
  [[nodiscard]] static entry_row decode(std::string_view name, std::string_view value);

  std::string_view entry;
  std::string_view key;
  std::uint32_t shard = 0;
  entry_state state = entry_state::current;
};

/// Calls `write` for each row that differs. An empty value erases the row.
void write_entry_changes(const std::string& key, const std::vector<index_entry>& before,
                         const std::vector<index_entry>& after,
                         const std::function<void(const std::string& name, std::string_view value)>& write);

/// The name of an element is the shard (u8), the key with its length (u8), the generation and the position.
struct element_name {
  /// Returns nullopt for a row of the feed. The result points into `name`.
  [[nodiscard]] static std::optional<element_name> decode(std::string_view name);
  [[nodiscard]] std::string encode() const;

  std::string_view key;
  std::uint64_t generation = 0;
  std::int64_t position = 0;
};

[[nodiscard]] std::uint32_t shard_of_element(std::string_view name);
[[nodiscard]] std::string encode_element(const element_write& element);
[[nodiscard]] key_data::found_element decode_element(std::int64_t position, std::string_view value);

/// The changes of a shard are stored as elements of the empty key.
[[nodiscard]] std::string feed_name(std::uint32_t shard, std::uint64_t position);
[[nodiscard]] bool is_feed_name(std::string_view name);

struct feed_row {
  [[nodiscard]] static feed_row decode(std::string_view name, std::string_view value);
  [[nodiscard]] std::string encode() const;

  std::uint64_t previous = 0;  ///< A reader whose cursor has another position has missed something.
  key_data::feed_entry change{};
};

}  // namespace bulwark::consensus::keys
