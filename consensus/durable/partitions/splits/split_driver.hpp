// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"
#include "split_commands.hpp"

namespace bulwark::consensus::splits {

[[nodiscard]] later<split_reply> submit_split(const partitions::partition_context& context,
                                              std::uint32_t group, const split_command& command);
/// Returns whether the disk of some replica of the group is almost full. @pre This node has one.
[[nodiscard]] bool lacks_space(const partitions::partition_context& context, std::uint32_t group,
                               instant now);

/// Takes the splits of one group forward while this node leads it. The map and the group's own state
/// determine each step, so any later leader can continue. Both may be outdated.
class split_driver {
 public:
  split_driver(partitions::context_ptr context, std::uint32_t group)
      : context_{std::move(context)}, group_{group} {}

  /// Returns the next step, if there is one. It must have ended before the next call, and the driver must
  /// outlive it.
  [[nodiscard]] std::optional<later<done>> next(instant now);
  /// These two describe what the split is waiting for, or return an empty string.
  [[nodiscard]] const std::string& obstacle() const { return obstacle_; }
  [[nodiscard]] std::string describe_long_pause(instant now) const;

 private:
  [[nodiscard]] std::optional<later<done>> begin(const placement::partition_map& map, instant now);
  [[nodiscard]] bool waits_for_space(instant now);
  [[nodiscard]] later<done> seal(std::uint32_t child);
  [[nodiscard]] later<done> drop(std::uint32_t child);
  [[nodiscard]] later<split_reply> submit(split_step step, std::uint32_t child) const;
  /// Counts the replicas of `entry` whose nodes could clone this group now.
  [[nodiscard]] std::size_t count_ready(const placement::partition& entry) const;
  [[nodiscard]] bool may_drop(const placement::partition& entry, std::uint32_t child, instant now);

  const partitions::context_ptr context_;
  const std::uint32_t group_;
  silence_watch silence_;
  std::string obstacle_;
  instant next_attempt_{};
  /// These say since when the keys of a new partition have been waiting, or else have been served.
  std::map<std::uint32_t, instant> paused_since_, served_since_;
};

}  // namespace bulwark::consensus::splits
