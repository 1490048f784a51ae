// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "bulwark/consensus/node_branches.hpp"

namespace bulwark::backups {

struct backup_board;

/// Adds continuous backups to a node; see docs/backups.md. It is thread-safe.
class node_backups {
 public:
  /// The node does no work of its own until on_group_known().
  explicit node_backups(caf::actor_system& system);

  /// Decorates the node's primary state machine.
  [[nodiscard]] std::unique_ptr<consensus::state_machine> extend(
      std::unique_ptr<consensus::state_machine> service) const;
  /// The node has applied the commands with which its cluster began.
  static void on_group_known();

  /// Returns the actor "archiver". Call this once the node's partitions are attached, and before they start.
  [[nodiscard]] child attach(const consensus::node_branches& branches,
                             const std::vector<consensus::replicated_state>& states) const;
  void add_status(nlohmann::json& status, bool is_brief) const;

 private:
  std::shared_ptr<backup_board> board_;
};

/// Adds the machines that a node has around its primary one, without their effects on the node.
[[nodiscard]] std::unique_ptr<consensus::state_machine> with_platform_machines(
    std::unique_ptr<consensus::state_machine> primary);
/// Returns whether the program has a replicated state whose commands run the application's code.
[[nodiscard]] bool has_own_states(const std::vector<consensus::replicated_state>& states);

}  // namespace bulwark::backups
