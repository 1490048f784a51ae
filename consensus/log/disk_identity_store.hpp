// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <filesystem>
#include <memory>
#include <mutex>

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/replica_options.hpp"

namespace bulwark::consensus {

/// What a log has known of its disk before it is opened.
enum class earlier_log : std::uint8_t {
  none,      ///< the node is new, as far as its directory shows
  expected,  ///< the directory says that the node had one
};

/// The number of the disk that a log stands on, and what replicas know of it: the file `disk` beside the
/// segments, which goes with them.
///
/// Threads: any; all groups of a process share one
/// Errors:  log_failure{damaged | no_space | failed}
class disk_identity_store {
 public:
  /// Begins the book of a log that has none. To be called before the log is opened. One that is gone although
  /// it is expected, or was there when the book was written, is forgotten; one without a book is of before
  /// there were any, and whole.
  static void begin(const std::filesystem::path& log_directory, earlier_log before);
  /// Null if nobody began one.
  static std::shared_ptr<disk_identity_store> open(const std::filesystem::path& log_directory);

  explicit disk_identity_store(std::filesystem::path file);

  [[nodiscard]] own_disk now() const;
  /// Notes the disk that the group begins with at another node, unless one is noted. Returns the one that is.
  disk_id note(node_id node, disk_id disk);
  void note_standing(disk_standing standing);

  [[nodiscard]] disk_id id() const { return id_.load(); }
  /// Gives the disk a new number, so that it counts like an emptied one.
  void renumber();

  void note_log_write() { is_log_written_.store(true, std::memory_order_relaxed); }
  /// Returns whether the log was written since the last call.
  [[nodiscard]] bool take_log_write() { return is_log_written_.exchange(false); }

 private:
  void write(const own_disk& what);

  const std::filesystem::path file_;
  mutable std::mutex mutex_;
  own_disk known_;
  std::atomic<disk_id> id_{};
  std::atomic<bool> is_log_written_{false};
};

/// Whether there are segments or snapshots of a log.
[[nodiscard]] bool has_log(const std::filesystem::path& log_directory);

}  // namespace bulwark::consensus
