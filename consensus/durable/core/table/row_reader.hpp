// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "table_rows.hpp"

namespace bulwark::consensus::keys {

/// Reads the rows of a table that is in memory. It must not outlive the call of the table.
class row_reader final : public table_reader {
 public:
  row_reader(const records& kept, const row_index& index) : kept_{kept}, index_{index} {}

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
  void visit_listed(const std::set<std::string>& keys, migration::shard_mask shards, const std::string& from,
                    const visitor& visit) const;

  const records& kept_;
  const row_index& index_;
};

}  // namespace bulwark::consensus::keys
