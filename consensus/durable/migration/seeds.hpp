// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/state_machine.hpp"
#include "partitions/splits/split_state.hpp"

namespace bulwark::consensus::splits {

/// Maps the names of key tables to their machines.
using table_machines = std::map<std::string, state_machine*>;

/// Copies these shards of the tables. `rows_at` is left empty. @pre All tables are fit for a split.
[[nodiscard]] seed make_seed(const table_machines& tables, migration::shard_mask shards);

}  // namespace bulwark::consensus::splits
