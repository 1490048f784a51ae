// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "pending_rows.hpp"
#include "row_directory.hpp"

namespace bulwark::consensus::rows {

/// Owns the database of one replica, and is the only one to change it. All its functions wait for the disk.
///
/// Invariant: Outside dropped ranges, the database has exactly the rows of the slot that it records.
/// Threads:   It is thread-safe.
/// Errors:    It throws log_failure and damaged_row. A call that fails for lack of space may be repeated.
class stored_rows {
 public:
  /// Opens the database, if there is one, and shows it to `pending`.
  stored_rows(const row_location& location, std::shared_ptr<pending_rows> pending);

  /// Commits the oldest frozen changes, and erases some rows of dropped ranges. Returns false if there was
  /// nothing to do.
  bool write_next();
  /// Makes the spare of directory() the database. @pre It has all slots that the replica has applied.
  void install(std::shared_ptr<row_database> spare);

  [[nodiscard]] row_directory& directory() { return directory_; }

 private:
  bool commit_changes();
  bool erase_dropped();
  void show_database();

  row_directory directory_;
  const std::shared_ptr<pending_rows> pending_;
  std::mutex mutex_;
  std::shared_ptr<row_database> database_;
  /// Has the first name of each dropped range that may still exist. Passing erased rows again would be slow.
  std::map<std::pair<std::string, std::string>, std::string> erased_up_to_;
};

}  // namespace bulwark::consensus::rows
