// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/job_table.hpp"
#include "core/rows/row_view.hpp"
#include "storage/table_move.hpp"

namespace bulwark::consensus::jobs {

struct value_placement {
  disk_move::row_phase phase = disk_move::row_phase::memory;  ///< It never has the phase `erasing`.
  std::uint64_t table = 0;                                    ///< See disk_move::move_rows.
  std::string next{};  ///< While it is copying, the jobs from this ID on may have large values in memory.
};

/// A job_table whose large messages and results can be on disk. Everything else stays in memory, because
/// commands choose among the jobs. The name of a row is the byte 'j', the table's ID (u64), the byte 0, the
/// job's number (u64), and the job_value.
class stored_jobs : public job_table {
 public:
  /// Returns what the names of this table's rows begin with.
  [[nodiscard]] static std::string prefix_of(std::uint64_t table);
  [[nodiscard]] static bool is_job_row(std::string_view name) { return name.starts_with('j'); }
  /// Replaces the placeholders in a job of that table. Throws rows::damaged_row if a value is missing.
  static void read_values(std::uint64_t table, const rows::row_view& source, job& stored);

  /// Commands need a sink unless the phase is `memory`.
  template <class Command>
  auto apply(const Command& command) {
    row_values values{*this};
    return job_table::apply(command);
  }
  disk_move::move_progress apply(const disk_move::move_rows& command);
  void drop_rows();
  [[nodiscard]] std::optional<std::uint64_t> disk_bytes() const;

  /// Makes the table stop answering, because a split gives it to a new group. Its jobs no longer change.
  void give_away();
  /// Erases some of those jobs from memory, but not their rows. Returns whether none is left.
  bool forget_some();

  value_placement placement{};  ///< This is persistent, like `kept`.
  rows::row_sink* sink = nullptr;

 private:
  /// It is the table's value_store for as long as it exists.
  class row_values final : public value_store {
   public:
    explicit row_values(stored_jobs& table);
    row_values(const row_values&) = delete;
    ~row_values() override { table_.use_store(nullptr); }

    void put(std::uint64_t job_number, job_value which, std::string_view bytes) override;
    void erase(std::uint64_t job_number, job_value which) override;

   private:
    stored_jobs& table_;
  };
};

}  // namespace bulwark::consensus::jobs
