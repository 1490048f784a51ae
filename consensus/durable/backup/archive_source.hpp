// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "backup/archive_messages.hpp"
#include "partitions/partition_context.hpp"

namespace bulwark::consensus {

/// Describes one moment of the cluster. The log of each group has the command `mark` at that moment.
struct marked_moment {
  std::int64_t time_ms = 0;  ///< Every write that was acknowledged before this time comes before the marks.
  placement::shard_layout shards{};
  std::vector<std::uint32_t> groups{};  ///< The root comes first. Partitions that have not begun are missing.
  bytes mark{};
};

/// Names the copy of a group's state that one node keeps while it is uploaded.
struct base_capture {
  std::uint64_t id = 0;
  std::uint32_t group = 0;
  std::uint32_t node = 0;
};

/// Gives a continuous backup the states and the logs of all groups, wherever their replicas are. The
/// functions that return tasks must be used on the root's leader. It is thread-safe.
class archive_source {
 public:
  /// @pre The node has attached its node_partitions, which have storage.
  explicit archive_source(const services& names);

  [[nodiscard]] bool is_partitioned() const { return context_->directory->count() > 0; }
  /// Pauses the partitions for three round trips.
  [[nodiscard]] later<marked_moment> mark_moment() const;
  /// Reports the slot as gone only if no reachable replica has it.
  [[nodiscard]] later<archive_wire::log_piece> read_log(std::uint32_t group, std::uint64_t first) const;

  [[nodiscard]] base_capture choose_capture(std::uint32_t group) const;
  /// Begins the capture if `bytes_max` is 0. Repeat that until it is complete, and then read its pieces.
  [[nodiscard]] later<partitions::capture_reply> read_capture(const base_capture& capture,
                                                              std::uint64_t offset,
                                                              std::uint32_t bytes_max) const;
  void discard(const base_capture& capture) const;

  /// Makes this node keep the logs after these slots of the groups. Without a value, backups are off.
  void keep_logs_after(const std::optional<std::map<std::uint32_t, std::uint64_t>>& archived) const;

 private:
  partitions::context_ptr context_;
};

}  // namespace bulwark::consensus
