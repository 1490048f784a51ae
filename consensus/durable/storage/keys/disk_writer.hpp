// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "row_names.hpp"
#include "timer_floors.hpp"

namespace bulwark::consensus::keys {

/// The counters are kept per shard, so that a shard can leave its table without being read.
struct shard_totals {
  std::uint64_t keys = 0, unfinished_keys = 0;
  std::uint64_t key_bytes = 0, request_bytes = 0, receipt_bytes = 0, reset_bytes = 0;
  std::uint64_t prepared_keys = 0, outbox_messages = 0, dead_messages = 0;
  std::map<std::string, std::uint64_t> labels{};

  friend bool operator==(const shard_totals&, const shard_totals&) = default;
};

/// A table keeps this in memory about its rows on disk. It is the same on all replicas.
struct disk_table {
  std::uint64_t id = 0;  ///< No other table of the group has ever had it.
  std::vector<shard_totals> shards = std::vector<shard_totals>(shard_count);
};

/// Changes the rows of a table that is on disk. It must not outlive the command.
class disk_writer final : public table_writer {
 public:
  disk_writer(disk_table& table, timer_floors& floors, rows::row_sink& sink)
      : table_{table}, floors_{floors}, sink_{sink} {}

  void write(const record_change& change) override;
  void write(const request_change& change) override;
  void write_element(const std::string& name, std::string_view value) override;
  void drop_changes(std::uint32_t shard, std::uint64_t before, std::uint64_t below) override;
  table_counters counters() const override;

 private:
  void write_record(const shard_names& names, const record_change& change, const record_summary& after);
  void write_timers(const std::string& key, const record_summary& before, const record_summary& after);
  void write_listings(const shard_names& names, const record_change& change, const record_summary& after);
  void put_timer(timer_floors::list_id id, const timer_entry& timer, std::string_view value = {});
  void erase_timer(timer_floors::list_id id, const timer_entry& timer);

  disk_table& table_;
  timer_floors& floors_;
  rows::row_sink& sink_;
};

}  // namespace bulwark::consensus::keys
