// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <filesystem>
#include <functional>
#include <mutex>
#include <set>
#include <vector>

#include "bulwark/consensus/log_store.hpp"
#include "core/rows/row_view.hpp"

namespace bulwark::consensus::rows {

struct database_usage {
  std::uint64_t file_bytes = 0;
  std::uint64_t compaction_bytes = 0;  ///< About this much still has to be rewritten by compaction.
};

/// The rows of one replica on disk. It stays open until it and all its views are destroyed.
///
/// Threads: One thread commits at a time. Everything else may run in any thread.
/// Errors:  It and its views throw log_failure. After `no_space` and `read_only`, reads work and a commit may
/// be repeated.
class row_database {
 public:
  virtual ~row_database() = default;

  [[nodiscard]] virtual std::shared_ptr<const row_view> pin() = 0;
  /// Writes the changes of `fill` atomically, and returns once they are durable. If it throws, later views
  /// and a later process may find all of them or none.
  virtual void commit(const std::function<void(row_batch&)>& fill) = 0;
  /// Removes erased and replaced values from all files, unless a view still shows them. It may run beside a
  /// commit, and fails soon after `is_cancelled` is set.
  virtual void compact(std::atomic<bool>& is_cancelled) = 0;
  /// Creates a durable database with the rows of some commit so far, instead of whatever is at the path. The
  /// two share their files until those are rewritten. @pre The caller has claimed the path.
  virtual void clone_to(const std::filesystem::path& path) const = 0;
  /// Deletes the files that lie wholly in this range, so its rows may vanish or get earlier values. This
  /// takes no time to speak of. @pre There is no view.
  virtual void discard_files(const row_range& range) = 0;
  /// The files of a temporary database are removed when it closes.
  virtual void set_temporary(bool is_temporary) = 0;
  [[nodiscard]] virtual database_usage usage() const = 0;
  /// These two find the damage that a cache hides from reads. A file that is no longer in use passes.
  [[nodiscard]] virtual std::vector<std::string> list_files() const = 0;
  virtual void verify_file(const std::string& name) const = 0;
};

/// Opens the databases of a node. It must be owned by a std::shared_ptr, and is thread-safe.
///
/// Errors: It throws log_failure, with `locked` while a database at the path is open.
class row_engine : public std::enable_shared_from_this<row_engine> {
 public:
  virtual ~row_engine() = default;

  /// Opens an empty database instead of whatever is at the path. The parent directory must exist.
  [[nodiscard]] virtual std::shared_ptr<row_database> create(const std::filesystem::path& path) = 0;
  /// A database that is missing counts as `damaged`.
  [[nodiscard]] virtual std::shared_ptr<row_database> open(const std::filesystem::path& path) = 0;
  virtual void remove(const std::filesystem::path& path) = 0;

  /// Reserves a path, and keeps the engine alive, for as long as the result exists.
  [[nodiscard]] std::shared_ptr<const void> claim(const std::filesystem::path& path);

 private:
  std::mutex mutex_;
  std::set<std::filesystem::path> claimed_;
};

}  // namespace bulwark::consensus::rows
