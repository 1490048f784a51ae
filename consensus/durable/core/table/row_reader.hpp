// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/consensus/core/key_rows.hpp"

namespace bulwark::consensus::keys {

/// Reads the rows of a table for its hosts. It must not outlive the call of the table.
class row_reader {
 public:
  row_reader(const records& kept, const row_index& index) : kept_{kept}, index_{index} {}

  /// These two return an empty record if there is none.
  [[nodiscard]] kept_key record(const std::string& key) const;
  [[nodiscard]] request_record request(const std::string& id) const;
  /// Returns the names of at most `timers_max` timers of one kind that are due in the host's shards.
  [[nodiscard]] std::vector<std::string> due(row_index::timers row_index::of_shard::*kind, std::uint64_t host,
                                             std::int64_t now_ms) const;
  [[nodiscard]] found_rows read(const read_rows& query) const;

  static constexpr std::size_t timers_max = 1024;

 private:
  void find_expired(const read_rows& query, due_timers& found) const;

  const records& kept_;
  const row_index& index_;
};

}  // namespace bulwark::consensus::keys
