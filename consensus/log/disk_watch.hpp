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

/// How much room a file system has for this process.
struct disk_room {
  std::uint64_t free_bytes = 0;
  std::uint64_t total_bytes = 0;
  bool takes_files = true;  ///< false: there is no room for the name of another one

  /// So little that whoever looks after the node should know before it is none.
  [[nodiscard]] bool is_little() const;
};

/// None if it cannot be told.
std::optional<disk_room> room_at(const std::string& directory);

/// What is to be said of the disk of a log; none if nothing is. `log` and `snapshot` are why the log takes no
/// records now, and why the last snapshot of the state was given up; null: that is not so.
std::optional<node_warning> disk_warning(const std::string& directory, const log_failure* log,
                                         const log_failure* snapshot, const std::optional<disk_room>& room);

/// Tells the people who look after this node, by its warnings and its log, when the disk under the log has no
/// room, when it has little, and when that is over.
///
/// If a process has several logs, the warning is that of the one that spoke last; who lacks room repeats it.
/// Threads: any
class disk_watch {
 public:
  using look = std::function<std::optional<disk_room>(const std::string&)>;

  explicit disk_watch(look at_room = room_at, node_warnings& warnings = process_warnings())
      : room_at_{std::move(at_room)}, warnings_{warnings} {}

  /// The log is open, or took something again. An empty directory is on no disk: nothing is said of it.
  void log_takes(const std::string& directory);
  /// The log takes nothing for now. @pre may_pass(why.code())
  void log_refuses(const log_failure& why);
  void snapshot_saved();
  /// A snapshot found no room. @pre may_pass(why.code())
  void snapshot_refused(const log_failure& why);
  /// Looks how much room there is; due now and then.
  void look_again();

 private:
  void tell();

  const look room_at_;
  node_warnings& warnings_;
  std::mutex mutex_;
  std::string directory_;
  std::optional<log_failure> log_;
  std::optional<log_failure> snapshot_;
  std::optional<warning_level> logged_;
};

}  // namespace bulwark::consensus
