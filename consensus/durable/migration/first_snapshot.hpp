// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/job_messages.hpp"
#include "bulwark/consensus/core/state_machine.hpp"
#include "partitions/splits/split_state.hpp"

namespace bulwark::consensus::splits {

/// Builds the snapshot of slot rows::first_rows_slot, with which a replica of a new partition begins.
class first_snapshot {
 public:
  /// Throws log_failure.
  explicit first_snapshot(seed planted);

  /// The caller must fill this for each table in seed::job_counts.
  [[nodiscard]] large_map<std::string, jobs::job>& jobs_of(const std::string& table);
  /// Returns whether it has as many jobs as were sealed. A parent only erases them, so they are the same.
  [[nodiscard]] bool is_complete() const;
  [[nodiscard]] bool has_rows() const { return !planted_.prefixes.empty(); }

  /// Appends the next piece. Returns false once all is given. @pre is_complete()
  [[nodiscard]] bool next(bytes& piece);

 private:
  const seed planted_;
  std::unique_ptr<state_machine> machine_;  ///< This exists only for job tables.
  std::map<std::string, jobs::records*> tables_;
  std::unique_ptr<state_cursor> cursor_;
};

}  // namespace bulwark::consensus::splits
