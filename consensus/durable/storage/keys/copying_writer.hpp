// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/table/table_rows.hpp"

namespace bulwark::consensus::keys {

/// Names the next row to copy. The sections are the keys of each shard, the three below, and the elements of
/// each shard.
struct copy_position {
  static constexpr std::uint32_t resets = shard_count, requests = resets + 1, receipts = requests + 1;
  static constexpr std::uint32_t elements = receipts + 1;

  [[nodiscard]] bool is_at_end() const { return section >= elements + shard_count; }

  std::uint32_t section = 0;
  std::string name{};
};

/// Changes a table while its rows are copied from memory to disk. No row passes through the log, and no key
/// has to wait. It must not outlive the command.
///
/// Invariant:     The memory has all rows, and the disk has exactly those before the position.
/// Deterministic: All replicas copy the same rows in the same command.
class copying_writer final : public table_writer {
 public:
  copying_writer(table_writer& memory, table_writer& disk, copy_position& next)
      : memory_{memory}, disk_{disk}, next_{next} {}

  void write(const record_change& change) override;
  void write(const request_change& change) override;
  void write_element(const std::string& name, std::string_view value) override;
  void drop_changes(std::uint32_t shard, std::uint64_t before, std::uint64_t below) override;
  table_counters counters() const override { return memory_.counters(); }

  /// Copies rows until they have this size, or until the position is at the end.
  void copy_page(const records& kept, std::size_t bytes_min);

 private:
  [[nodiscard]] bool is_copied(std::uint32_t section, const std::string& name) const;
  template <class Rows>
  std::size_t copy_section(const Rows& rows, std::size_t bytes_min);

  table_writer& memory_;
  table_writer& disk_;
  copy_position& next_;
};

}  // namespace bulwark::consensus::keys
