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
  using view_list = std::vector<std::weak_ptr<const void>>;
  enum class on_damage : std::uint8_t { fail, await_repair };

  /// Opens the database, if there is one, and shows it to `pending`.
  stored_rows(const row_location& location, std::shared_ptr<pending_rows> pending,
              on_damage response = on_damage::fail);

  /// Commits the oldest frozen changes, and erases some rows of dropped ranges. Returns false if there was
  /// nothing to do.
  bool write_next();
  /// Makes the spare of directory() the database. @pre It has all slots that the replica has applied.
  void install(std::shared_ptr<row_database> spare);
  /// Does the same with rows of any slot, unless others have replaced the lost ones meanwhile. The replica
  /// must then replay its log.
  void repair(std::shared_ptr<row_database> spare);

  /// Returns the views before the newest, which may still show erased rows. Returns nullopt while
  /// write_next() has dropped ranges to erase.
  [[nodiscard]] std::optional<view_list> earlier_views();
  /// See row_database::compact(). Commits go on meanwhile. @pre There is a database.
  void compact(std::atomic<bool>& is_cancelled);

  [[nodiscard]] row_directory& directory() { return directory_; }

 private:
  struct tag_pass {
    std::string prefix{};
    std::uint64_t tags = 0;
    std::string next{};
  };

  bool commit_changes();
  bool erase_dropped();
  bool erase_dropped_tags();
  void show_database();
  void replace_database(std::shared_ptr<row_database> spare);

  row_directory directory_;
  const std::shared_ptr<pending_rows> pending_;
  std::mutex mutex_;
  std::shared_ptr<row_database> database_;
  view_list views_;
  /// Maps the beginning of each dropped range to its first name that may still exist. Passing erased rows
  /// again would be slow.
  std::map<std::string, std::string> erased_up_to_;
  tag_pass tag_pass_;
};

}  // namespace bulwark::consensus::rows
