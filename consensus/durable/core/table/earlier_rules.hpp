// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "row_reader.hpp"
#include "row_writer.hpp"

namespace bulwark::consensus::keys {

/// Does what a table before version 7 does by itself, and hosts do since. It replays old logs, and serves a
/// cluster until its upgrade is finalized, so its results must never change.
class earlier_rules {
 public:
  earlier_rules(records& kept, row_index& index, const exchange& command)
      : kept_{kept}, index_{index}, command_{command}, reader_{kept, index}, writer_{kept, index} {}

  /// These two store exchange::handled and exchange::saves. A host uses those until a view tells it of
  /// version 7.
  void store_requests();
  void store_records();
  void delete_expired_rows();
  /// Counts a crash for the reminders that an evicted host may have been running.
  void blame_reminders(std::uint64_t lost_host);
  void choose_suspect();
  void name_reminders(view& reply) const;
  /// Answers exchange::loads and exchange::lookups.
  void read_for_host(view& reply) const;

 private:
  [[nodiscard]] std::vector<std::string> due(timer_list list, std::uint64_t host, std::int64_t now_ms) const;
  void sweep(expiring_table<request_record>& rows, std::int64_t now_ms, std::size_t steps);
  void delete_expired_keys(std::size_t count_max);

  records& kept_;
  const row_index& index_;
  const exchange& command_;
  row_reader reader_;
  row_writer writer_;
};

}  // namespace bulwark::consensus::keys
