// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "bulwark/consensus/core/key_rows.hpp"
#include "core/rows/row_view.hpp"

namespace bulwark::consensus::keys {

// The rules and queries of a key table use these interfaces, so they do not depend on where its rows are.

/// Each shard has these lists. The first two hold the first reminder of each key, and the others hold expiry
/// times.
enum class timer_list : std::uint8_t { reminders, suspects, keys, requests, receipts };

/// Shows the rows of one table at one moment. A read that fails throws.
class table_reader {
 public:
  static constexpr std::size_t timers_max = 1024;
  /// It returns whether it wants the next key.
  using visitor = std::function<bool(const std::string& key, const kept_key& stored)>;
  using row_visitor = std::function<bool(std::string_view name, std::string_view value)>;

  virtual ~table_reader() = default;

  /// These two return an empty record if there is none.
  [[nodiscard]] virtual kept_key record(const std::string& key) const = 0;
  [[nodiscard]] virtual request_record request(const std::string& id) const = 0;

  /// Returns the names of at most `timers_max` timers that are due, shard by shard.
  [[nodiscard]] virtual std::vector<std::string> due(timer_list list, migration::shard_mask shards,
                                                     std::int64_t now_ms) const = 0;
  /// Does the same for requests or receipts, and returns the changes that erase them.
  [[nodiscard]] virtual std::vector<request_change> expired(timer_list list, migration::shard_mask shards,
                                                            std::int64_t now_ms) const = 0;

  /// These visit the keys that are not below `from`, in ascending order.
  virtual void visit_keys(migration::shard_mask shards, const std::string& from,
                          const visitor& visit) const = 0;
  virtual void visit_labelled(const std::string& label, migration::shard_mask shards, const std::string& from,
                              const visitor& visit) const = 0;
  virtual void visit_unfinished(std::uint32_t shard, const std::string& from, const visitor& visit) const = 0;

  // These read the rows of data_rows.hpp. A range of elements must lie in one shard.
  [[nodiscard]] virtual std::optional<std::string> entry(const std::string& name) const = 0;
  [[nodiscard]] virtual std::optional<std::string> element(const std::string& name) const = 0;
  virtual void visit_entries(const rows::row_range& range, rows::direction order,
                             const row_visitor& visit) const = 0;
  virtual void visit_elements(const rows::row_range& range, rows::direction order,
                              const row_visitor& visit) const = 0;
};

/// Computes the reply to a query from the rows of its moment, later and in any thread.
template <class Reply>
using table_query = std::function<Reply(const table_reader&)>;

struct table_counters {
  std::uint64_t key_bytes = 0, request_bytes = 0, receipt_bytes = 0, reset_bytes = 0;
  std::uint64_t prepared_keys = 0, outbox_messages = 0, dead_messages = 0;
  migration::shard_mask unfinished_shards = 0;

  friend bool operator==(const table_counters&, const table_counters&) = default;
};

/// Changes the rows of a table together with their index rows and counters. It reads no row, because each
/// change says what it replaces.
class table_writer {
 public:
  virtual ~table_writer() = default;

  /// An empty record erases its row.
  virtual void write(const record_change& change) = 0;
  virtual void write(const request_change& change) = 0;
  /// An empty value erases the row.
  virtual void write_element(const std::string& name, std::string_view value) = 0;
  /// Erases the shard's feed below a position. The last call has done that below `before`.
  virtual void drop_changes(std::uint32_t shard, std::uint64_t before, std::uint64_t below) = 0;
  [[nodiscard]] virtual table_counters counters() const = 0;
};

}  // namespace bulwark::consensus::keys
