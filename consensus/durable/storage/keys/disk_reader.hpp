// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "row_names.hpp"
#include "timer_floors.hpp"

namespace bulwark::consensus::keys {

/// Reads the rows of a table that is on disk, in any thread. It may leave out timers that have been erased
/// since the view was taken.
class disk_reader final : public table_reader {
 public:
  /// `additions` is what `floors` had counted when the view was taken.
  disk_reader(std::uint64_t table, const rows::row_view& source, timer_floors& floors,
              std::uint64_t additions)
      : table_{table}, source_{source}, floors_{floors}, additions_{additions} {}

  kept_key record(const std::string& key) const override;
  request_record request(const std::string& id) const override;
  std::vector<std::string> due(timer_list list, migration::shard_mask shards,
                               std::int64_t now_ms) const override;
  std::vector<request_change> expired(timer_list list, migration::shard_mask shards,
                                      std::int64_t now_ms) const override;
  void visit_keys(migration::shard_mask shards, const std::string& from, const visitor& visit) const override;
  void visit_labelled(const std::string& label, migration::shard_mask shards, const std::string& from,
                      const visitor& visit) const override;
  void visit_unfinished(std::uint32_t shard, const std::string& from, const visitor& visit) const override;
  std::optional<std::string> entry(const std::string& name) const override;
  std::optional<std::string> element(const std::string& name) const override;
  void visit_entries(const rows::row_range& range, rows::direction order,
                     const row_visitor& visit) const override;
  void visit_elements(const rows::row_range& range, rows::direction order,
                      const row_visitor& visit) const override;

 private:
  using timer_visitor = std::function<void(const timer_entry& timer, std::string_view value)>;
  using prefix_choice = std::function<std::string(const shard_names&)>;
  using key_visitor = std::function<bool(const std::string& key, std::string_view value)>;

  void visit_due(timer_list list, migration::shard_mask shards, std::int64_t now_ms,
                 const timer_visitor& visit) const;
  /// Merges the rows of several shards whose names consist of a prefix and a key.
  void merge_shards(migration::shard_mask shards, const prefix_choice& prefix_in, const std::string& from,
                    const key_visitor& visit) const;
  /// Visits the rows whose names consist of a prefix and a name in the range.
  void visit_under(const std::string& prefix, const rows::row_range& range, rows::direction order,
                   const row_visitor& visit) const;
  [[nodiscard]] std::string elements_prefix(std::string_view name) const;
  /// Adapts a visitor to index rows.
  [[nodiscard]] key_visitor with_records(const visitor& visit) const;

  const std::uint64_t table_;
  const rows::row_view& source_;
  timer_floors& floors_;
  const std::uint64_t additions_;
};

}  // namespace bulwark::consensus::keys
