// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <set>

#include "partitions/partition_context.hpp"

namespace bulwark::consensus::partitions {

/// Is one attempt to mark a common moment in the logs of all groups; see
/// docs/protocol.md#backups-of-partitions. Its control commands are never repeated, because a repeated
/// `begin` could hide that a pause had ended. It must be owned by a std::shared_ptr.
class backup_cut : public std::enable_shared_from_this<backup_cut> {
 public:
  explicit backup_cut(context_ptr context);

  /// A partition is founded only once all of its first nodes are up. One that the map does not have counts as
  /// founded if the node has heard of it.
  [[nodiscard]] bool is_founded(std::uint32_t partition) const;
  /// Leaves out a partition that may not have begun yet. Returns false for any other.
  [[nodiscard]] bool try_leave_out(std::uint32_t partition);

  /// Pauses the partitions, marks the root, runs `while_paused`, and resumes. When that task ends, this
  /// node's replica of the root must have applied the mark.
  [[nodiscard]] later<done> run(const later<done>& while_paused);
  /// The cut has every write that was acknowledged before this time of day. @pre run() has succeeded.
  [[nodiscard]] std::int64_t time_ms() const { return time_ms_; }

  const std::uint64_t id;
  const shard_layout shards;
  const placement::partition_map map;

 private:
  [[nodiscard]] later<done> confirm_left_out() const;
  [[nodiscard]] later<done> control_partitions(const bytes& command) const;

  const context_ptr context_;
  std::set<std::uint32_t> left_out_;
  std::int64_t time_ms_ = 0;
};

}  // namespace bulwark::consensus::partitions
