// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <set>

#include "bulwark/consensus/core/state_machine_decorator.hpp"
#include "placement/partition_map.hpp"

namespace bulwark::consensus::placement {

/// What the root group stores about the partitions.
struct cluster_layout {
  partition_map map{};
  std::set<std::string> migrated_tables{};  ///< These have left the root completely.
};

/// Is called with the ID of the backup whose cut the machine is in, or with 0.
using cut_observer = std::function<void(std::uint64_t cut)>;

struct root_observer {
  std::function<void(const cluster_layout&)> on_layout;
  std::function<void(const cluster_layout&)> on_table_migrated;
  cut_observer on_cut;
};

/// Adds the layout to the root's state machine. It saves nothing until the cluster is partitioned.
[[nodiscard]] std::unique_ptr<state_machine> with_layout(std::unique_ptr<state_machine> service,
                                                         root_observer observer);

/// Returns what that machine saves in front of the service.
[[nodiscard]] bytes layout_header(const cluster_layout& layout);

/// Makes a partition's state machine answer all commands with `paused_reply` during a cut.
[[nodiscard]] std::unique_ptr<state_machine> with_pauses(std::unique_ptr<state_machine> tables,
                                                         bytes paused_reply, cut_observer on_cut);

/// A control command gets this reply if it has taken effect.
inline constexpr std::string_view control_applied = "applied";

[[nodiscard]] bytes change_map_command(const map_command& command);
[[nodiscard]] bytes set_migrated_command(const std::string& table, bool is_migrated);
/// Pauses a partition unless it is paused already. In the root, it only marks a position in the log.
[[nodiscard]] bytes begin_cut_command(std::uint64_t cut);
/// Takes effect only if this cut is still in force.
[[nodiscard]] bytes end_cut_command(std::uint64_t cut);

}  // namespace bulwark::consensus::placement
