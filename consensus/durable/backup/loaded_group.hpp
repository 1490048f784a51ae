// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"
#include "placement/control_machine.hpp"

namespace bulwark::consensus::partitions {

/// Throws log_failure unless the condition holds.
void require_readable(bool is_readable);

/// Has the state of one group from a backup, with access to its key tables and job tables. The store and all
/// other states are kept as they are.
class loaded_group {
 public:
  /// Throws log_failure.
  explicit loaded_group(std::string_view saved);

  /// These have a hosted_table or hosted_jobs.
  [[nodiscard]] const std::map<std::string, state_machine*>& tables() const { return tables_; }
  [[nodiscard]] const std::vector<std::string>& other_states() const { return other_states_; }
  /// Makes the state that of a root with this layout.
  void set_layout(const placement::cluster_layout& layout);
  void write(const piece_sink& output);

 private:
  // factories_for() fills this, so it is declared before `machines_`.
  std::vector<std::string> other_states_;

  [[nodiscard]] std::map<std::string, named_machines::factory> factories_for(std::string_view saved);

  std::map<std::string, state_machine*> tables_;
  bytes unnamed_;
  named_machines machines_;
};

}  // namespace bulwark::consensus::partitions
