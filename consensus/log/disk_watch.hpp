// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/log_store.hpp"

namespace bulwark::consensus {

/// Describes the space that a file system has available for this process.
struct disk_space {
  std::uint64_t free_bytes = 0;
  std::uint64_t total_bytes = 0;
  bool has_free_inodes = true;  ///< If it is false, no file can be created.

  /// Returns whether the space is so low that the operator should be warned.
  [[nodiscard]] bool is_low() const;
};

/// Returns nullopt if the space cannot be determined.
std::optional<disk_space> query_disk_space(const std::string& directory);

/// Returns the warning about the disk of a log, if one is needed. `log` is the reason why the log cannot be
/// written, and `snapshot` is the reason why the last snapshot was abandoned. Each is null if there is no
/// such failure.
std::optional<node_warning> disk_warning(const std::string& directory, const log_failure* log,
                                         const log_failure* snapshot, const std::optional<disk_space>& space);

/// Reports through the node's warnings and log messages when the log's disk is full or nearly full, and when
/// it has recovered.
///
/// If a process has several logs, the latest report wins. A log that lacks space repeats its report.
/// Threads: any
class disk_watch {
 public:
  using space_query = std::function<std::optional<disk_space>(const std::string&)>;

  explicit disk_watch(space_query query_space = query_disk_space,
                      node_warnings& warnings = process_warnings())
      : query_space_{std::move(query_space)}, warnings_{warnings} {}

  /// Called when the log has been opened or accepts writes again. An empty `directory` means that the log is
  /// not on a disk, and is ignored.
  void log_writable(const std::string& directory);
  /// Called when the log temporarily rejects writes. @pre may_pass(failure.code())
  void log_unwritable(const log_failure& failure);
  void snapshot_saved();
  /// Called when there was no space for a snapshot. @pre may_pass(failure.code())
  void snapshot_refused(const log_failure& failure);
  /// Checks the free space. Call it periodically.
  void refresh();

 private:
  void update_warning();

  const space_query query_space_;
  node_warnings& warnings_;
  std::mutex mutex_;
  std::string directory_;
  std::optional<log_failure> log_failure_;
  std::optional<log_failure> snapshot_failure_;
  std::optional<warning_level> logged_level_;
};

}  // namespace bulwark::consensus
