// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "stored_rows.hpp"

namespace bulwark::consensus::rows {

/// Fills a spare database with pages of rows. Unless it is installed, it leaves nothing behind.
///
/// Threads: One thread uses it at a time. All functions and the destructor may wait for the disk.
/// Errors:  It throws log_failure. A call that fails with `locked`, or for lack of space, may be repeated.
class row_import {
 public:
  row_import(std::shared_ptr<stored_rows> target, std::size_t commit_bytes)
      : target_{std::move(target)}, commit_bytes_{commit_bytes} {}

  /// @pre is_page(page)
  void add(std::string_view page);
  /// See the functions of stored_rows with these names.
  void install();
  void repair();

 private:
  void commit();

  const std::shared_ptr<stored_rows> target_;
  const std::size_t commit_bytes_;
  std::shared_ptr<row_database> spare_;
  std::string pages_;
};

}  // namespace bulwark::consensus::rows
