// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <limits>
#include "bulwark/consensus/core/key_messages.hpp"

/// These messages came with version 9 of a key table. They travel between releases, so fields may only be
/// appended. A node sends each to all groups that have one of its `shards`, and merges the replies.
namespace bulwark::consensus::key_data {

using migration::all_shards, migration::shard_mask;

inline constexpr std::uint32_t page_size_max = 1000;

// -- the catalog

struct index_report {
  std::vector<keys::stored_index> indexes{};
  shard_mask shards = 0;
};

struct read_indexes {
  using answer = index_report;
  shard_mask shards = all_shards;
};

/// Adds indexes, or keeps them from being removed.
struct declare_indexes {
  using answer = index_report;
  std::vector<keys::index_definition> definitions{};
  std::vector<std::uint32_t> without_duplicates{};
  shard_mask shards = all_shards;
};

// -- entries

struct found_entry {
  std::string row{};  ///< This is the name of the entry, followed by the key.
  std::string key{};
  keys::entry_state state = keys::entry_state::current;
  packed value{};
  std::uint64_t claiming_attempt = 0;  ///< See key_extension. Only a search for rows sets it.
};

/// A transaction that may have committed has prepared the key of this row.
struct entry_in_doubt {
  std::string row{};
  std::string key{};
  std::uint64_t attempt = 0;
};

/// The search of these shards has stopped after this row.
struct search_end {
  shard_mask shards = 0;
  std::string row{};
};

struct found_entries {
  std::vector<found_entry> entries{};
  std::uint64_t total = 0;
  std::vector<search_end> ends{};
  std::vector<entry_in_doubt> in_doubt{};
  std::vector<std::string> schemas{};
  shard_mask unbuilt = 0;  ///< The index is incomplete in these shards, so only `rows` searches.
  std::string problem{};   ///< See stored_index.
};

enum class search_kind : std::uint8_t {
  states,
  total,
  rows,  ///< It finds the entries in any state and without their values, even in an incomplete index.
};

/// Searches the rows of an index from `from` on that are below `to`.
struct find_entries {
  using answer = found_entries;
  search_kind kind = search_kind::states;
  std::uint32_t index = 0;
  std::string from{};
  std::string to{};
  bool is_descending = false;
  std::uint32_t count = page_size_max;
  shard_mask shards = all_shards;
};

// -- checks

enum class check_kind : std::uint8_t {
  stale_keys,  ///< Finds the records whose entries do not follow from their states.
  records,     ///< Finds records that differ from a complete index, or whose elements are missing.
  entries,     ///< Finds rows of indexes that their records do not list.
  elements,    ///< Finds elements that belong to no collection. It takes one shard at a time.
};

struct row_finding {
  std::string key{};
  std::string text{};
};

struct checked_rows {
  std::uint64_t catalog_version = 0;
  std::uint64_t checked = 0;
  std::vector<row_finding> findings{};
  std::vector<search_end> ends{};
};

struct check_rows {
  using answer = checked_rows;
  check_kind kind = check_kind::stale_keys;
  std::string after{};
  shard_mask shards = all_shards;
};

// -- elements

struct found_element {
  std::int64_t position = 0;
  packed value{};
  std::int64_t stored_ms = 0;
  std::uint64_t bytes = 0;  ///< This includes the overhead.
};

struct element_page {
  std::vector<keys::collection> collections{};  ///< This has the collection, if it exists.
  std::vector<found_element> elements{};
  bool has_more = false;
  std::uint64_t prepared_attempt = 0;  ///< Unless this is 0, a transaction may have changed the key.
  std::vector<std::string> schemas{};
};

struct read_elements {
  using answer = element_page;
  std::string key{};
  keys::collection_kind kind = keys::collection_kind::items;
  std::string name{};            ///< Without a name and a generation, the page lists all collections.
  std::uint64_t generation = 0;  ///< Unless this is 0, the collection must have it.
  std::int64_t lowest = std::numeric_limits<std::int64_t>::min();
  std::int64_t highest = std::numeric_limits<std::int64_t>::max();
  bool is_descending = false;
  std::uint32_t count = page_size_max;
  std::vector<std::int64_t> positions{};  ///< These replace the range, and `has_more` is never set for them.
  bool with_values = true;
  shard_mask shards = all_shards;
};

// -- the change feed

struct feed_entry {
  std::uint64_t position = 0;
  std::string key{};
  packed state{};  ///< An empty `form` stands for a deletion.
  std::int64_t time_ms = 0;
};

struct feed_page {
  std::vector<feed_entry> changes{};
  std::vector<std::uint64_t> ends{};  ///< This has the last position of each shard, and 0 for foreign ones.
  shard_mask lost = 0;                ///< The change that followed the cursor is gone in these shards.
  shard_mask unbuilt = 0;
  std::vector<std::string> schemas{};
};

struct read_feed {
  using answer = feed_page;
  std::vector<std::uint64_t> after{};  ///< This has a position for each shard. If not, only `ends` is read.
  std::uint32_t count = page_size_max;
  shard_mask shards = all_shards;
};

// -- These are addressed to a key.

enum class file_action : std::uint8_t { append, finish, abandon, erase };

/// The key's host handles this without an actor. Each step may be repeated.
struct file_step {
  using answer = bool;  ///< This says whether the key has changed.
  file_action action = file_action::append;
  std::string name{};
  std::uint64_t upload = 0;
  std::int64_t chunks_before = 0;
  std::string bytes{};  ///< `finish` may have the last chunk.
  std::string content_type{};
  std::int64_t stored_ms = 0;  ///< A file that comes from a backup has its original time.
};

/// The key's actor handles this without the application's handlers.
struct replace_state {
  using answer = bool;
  packed state{};  ///< It has its schema; see with_schema().
};

/// Works like replace_state, but erases the key first.
struct restore_key {
  using answer = bool;
  packed state{};  ///< If it is empty, the key keeps the default state.
  std::vector<keys::alarm> alarms{};
};

/// Puts items from a backup into a collection. It may be repeated.
struct restore_items {
  using answer = bool;
  keys::collection header{};               ///< Only its name, its last position and its retention count.
  std::map<std::int64_t, packed> items{};  ///< They have their schemas.
  std::map<std::int64_t, std::int64_t> stored_ms{};
};

}  // namespace bulwark::consensus::key_data
