// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <filesystem>
#include <memory>
#include <mutex>

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/replica_options.hpp"

namespace bulwark::consensus {

/// States whether the data directory shows that the node has had a log before.
enum class earlier_log : std::uint8_t {
  none,      ///< The node appears to be new.
  expected,  ///< The node has had a log.
};

/// Stores the ID and standing of a log's disk, and the initial disks of the peers. They are kept in the file
/// `disk` next to the segments, so that they are lost together with the log.
///
/// Threads: It is thread-safe. All groups of a process share one instance.
/// Errors: It throws log_failure with the code damaged, no_space or failed.
class disk_identity_store {
 public:
  /// Creates the file if it is missing. Call this before opening the log. If the log is missing although it
  /// is expected or its disk was admitted, the disk gets a new ID and disk_standing::forgot. A log without
  /// the file predates disk IDs and is trusted.
  static void begin(const std::filesystem::path& log_directory, earlier_log before);
  /// Returns null if the file does not exist.
  static std::shared_ptr<disk_identity_store> open(const std::filesystem::path& log_directory);

  explicit disk_identity_store(std::filesystem::path file);

  [[nodiscard]] own_disk now() const;
  /// Records the initial disk of another node, unless one is already recorded. Returns the recorded disk.
  disk_id note(node_id node, disk_id disk);
  void note_standing(disk_standing standing);

  [[nodiscard]] disk_id id() const { return id_.load(); }
  /// Gives the disk a new ID, so that the group treats it as an emptied disk.
  void renumber();

  void note_log_write() { is_log_written_.store(true, std::memory_order_relaxed); }
  /// Returns whether the log was written since the last call.
  [[nodiscard]] bool take_log_write() { return is_log_written_.exchange(false); }

 private:
  void write(const own_disk& identity);

  const std::filesystem::path file_;
  mutable std::mutex mutex_;
  own_disk identity_;
  std::atomic<disk_id> id_{};
  std::atomic<bool> is_log_written_{false};
};

/// Returns whether the directory contains segments or snapshots.
[[nodiscard]] bool has_log(const std::filesystem::path& log_directory);

}  // namespace bulwark::consensus
