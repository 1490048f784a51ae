// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/node_branches.hpp"
#include "partitions/splits/split_state.hpp"
#include "storage/actors/row_machine.hpp"

namespace bulwark::consensus::splits {

struct split_settings {
  /// Shards can also leave the root by pages, so a table that is unfit for its split is left to those.
  bool is_root = false;
  /// Gets the state whenever it has changed. That goes back in time when the log is replayed.
  std::function<void(const split_state&)> observe;
};

/// Returns the machine of `build`, with the commands of split_commands.hpp added. Those change all key
/// tables, or all job tables, of the group at once. It saves nothing until the first split.
[[nodiscard]] std::unique_ptr<state_machine> with_splits(const machine_builder& build, state_hooks hooks,
                                                         rows::row_access& rows, split_settings settings);

}  // namespace bulwark::consensus::splits
