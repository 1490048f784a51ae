// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/rows/row_view.hpp"
#include "core/table/table_rows.hpp"

namespace bulwark::consensus::keys {

enum class row_kind : char {
  record = 'k',      ///< The name ends with the key.
  reset = 'd',       ///< The name ends with the key, and the value is the version of its default state.
  request = 'r',     ///< The name ends with a scoped_name() or a receipt_name().
  timer = 't',       ///< The name ends with the list, the time, and the key or request.
  label = 'l',       ///< The name ends with the label and the key.
  unfinished = 'u',  ///< The name ends with the key.
  element = 'e',     ///< The name ends with an element_name or a feed_name().
  entry = 'i',       ///< This stands for a row under entries_prefix().
};

/// Names the rows of one shard: the byte 'k', the table's ID (u64), the shard (u8), the row_kind, and the
/// rest. So a shard is one range, apart from its index entries.
class shard_names {
 public:
  shard_names(std::uint64_t table, std::uint32_t shard);

  [[nodiscard]] std::string of(row_kind kind, std::string_view rest = {}) const;
  [[nodiscard]] const std::string& prefix() const { return prefix_; }
  [[nodiscard]] rows::row_range all() const;
  /// These two return what the names of a list begin with.
  [[nodiscard]] std::string timers(timer_list list) const;
  [[nodiscard]] std::string labelled(std::string_view label) const;

 private:
  std::string prefix_;
};

/// The rows of a table's declared indexes have the number 64 in place of a shard, and no row_kind. They are
/// tagged with their shards.
[[nodiscard]] std::string entries_prefix(std::uint64_t table);
/// Returns the entries_prefix() of each table that has one of these shard prefixes.
[[nodiscard]] std::set<std::string> entries_prefixes_of(const std::set<std::string>& prefixes);

[[nodiscard]] inline bool is_key_row(std::string_view name) { return name.starts_with('k'); }

/// Has the parts of a row's name.
struct row_name {
  /// The result points into `name`. Throws rows::damaged_row.
  [[nodiscard]] static row_name decode(std::string_view name, std::string_view value);

  std::uint64_t table = 0;
  std::uint32_t shard = 0;
  row_kind kind{};
  std::string_view rest{};
};

/// Has the rest of a timer's name. Those sort by time, also if that is negative.
struct timer_entry {
  /// The result points into `encoded`. Throws rows::damaged_row.
  [[nodiscard]] static timer_entry decode(std::string_view encoded);
  [[nodiscard]] std::string encode() const;

  std::int64_t due_ms = 0;
  std::string_view name{};
};

/// Returns the names with this prefix whose rest is not below `from`. @pre The prefix comes from shard_names.
[[nodiscard]] rows::row_range names_from(const std::string& prefix, std::string_view from);

}  // namespace bulwark::consensus::keys
