// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "table_rows.hpp"

namespace bulwark::consensus::keys {

[[nodiscard]] row_index build_index(const records& kept);

/// Changes the rows of a table that is in memory. It must not outlive the call of the table.
class row_writer final : public table_writer {
 public:
  row_writer(records& kept, row_index& index) : kept_{kept}, index_{index} {}

  void write(const record_change& change) override {
    write(change.key, change.replaces, change.what, change.patch);
  }
  void write(const request_change& change) override { write(change.id, change.replaces, change.record); }
  void write_element(const std::string& name, std::string_view value) override;
  void drop_changes(std::uint32_t shard, std::uint64_t before, std::uint64_t below) override;
  table_counters counters() const override;

  /// These two first read what they replace. Migrations and the versions before 7 need that.
  void read_and_write(const std::string& key, kept_key stored);
  void read_and_write(const std::string& id, request_record record);

 private:
  void write(const std::string& key, const record_summary& before, kept_key stored,
             std::string_view patch = {});
  void write(const std::string& id, const request_summary& before, request_record record);
  void erase_element(const std::string& name);

  records& kept_;
  row_index& index_;
};

}  // namespace bulwark::consensus::keys
