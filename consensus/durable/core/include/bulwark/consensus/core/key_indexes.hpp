// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/consensus/core/migration.hpp"

/// These records describe the indexes of a key table. They came with version 9, and are stored in logs and
/// snapshots, so fields may only be appended.
namespace bulwark::consensus::keys {

enum class step_kind : std::uint8_t { field, optional, list };

/// Leads from a part of a state to one inside it.
struct field_step {
  step_kind kind = step_kind::field;
  std::uint32_t position = 0;
  std::vector<std::string> defaults{};  ///< A state from before this field was appended has these values.

  friend bool operator==(const field_step&, const field_step&) = default;
};

struct indexed_field {
  std::string name{};  ///< Dots separate the names of nested fields.
  std::vector<field_step> steps{};
  std::string type{};      ///< This is the label of the value in a schema.
  std::uint8_t width = 0;  ///< This is the size of a number, or 0 for a string.

  friend bool operator==(const indexed_field&, const indexed_field&) = default;
};

/// Has all that is needed to index a stored state, so a program maintains an index that it does not declare.
///
/// The change feed is declared, built and removed like an index. It has a retention instead of fields.
struct index_definition {
  [[nodiscard]] bool is_feed() const { return feed_retention_ms > 0; }

  std::uint32_t id = 0;  ///< This is a hash of what the index contains, so all tables agree on it.
  std::vector<indexed_field> fields{};
  bool is_unique = false;
  std::int64_t feed_retention_ms = 0;

  friend bool operator==(const index_definition&, const index_definition&) = default;
};

struct stored_index {
  index_definition definition{};
  std::int64_t declared_ms = 0;  ///< A program last declared it at this records::uptime_ms.
  bool is_removed = false;
  /// In these shards, all records have their entries, or none has any if the index is removed.
  migration::shard_mask built = 0;
  std::string problem{};  ///< Says why a key cannot be indexed.
  bool has_no_duplicates = false;
};

struct index_catalog {
  std::uint64_t version = 0;  ///< It increases when an index is added or removed.
  std::vector<stored_index> indexes{};
};

enum class entry_state : std::uint8_t {
  current,
  arriving,  ///< The key has claimed the value, or a transaction has prepared it.
  leaving,   ///< A transaction has prepared a state without the value.
};

/// A record lists its entries, and the table derives the rows of its indexes from them.
struct index_entry {
  std::string name{};  ///< This is the ID of the index, followed by the values.
  entry_state state = entry_state::current;

  friend bool operator==(const index_entry&, const index_entry&) = default;
};

struct index_problem {
  std::uint32_t index = 0;
  std::string text{};
  std::string key{};
};

/// A host reports that the records of these shards match a version of the catalog, apart from the problems.
struct index_progress {
  std::uint64_t version = 0;
  migration::shard_mask shards = 0;
  std::vector<index_problem> problems{};
};

/// Says where the change feed of one shard ends and begins.
struct feed_bounds {
  std::uint64_t last = 0;
  std::uint64_t dropped_below = 0;
};

}  // namespace bulwark::consensus::keys
