// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/state_machine.hpp"
#include "split_state.hpp"

namespace bulwark::consensus::splits {

/// Maps the names of key tables to their machines.
using table_machines = std::map<std::string, state_machine*>;

/// Copies these shards of the tables. `rows_at` is left empty. @pre All tables are fit for a split.
[[nodiscard]] seed make_seed(const table_machines& tables, migration::shard_mask shards);

/// Returns the snapshot of slot rows::first_rows_slot with which the replicas begin.
[[nodiscard]] bytes first_snapshot(const seed& planted);

}  // namespace bulwark::consensus::splits
