// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/named_machines.hpp"
#include "partitions/splits/split_state.hpp"

namespace bulwark::consensus::splits {

/// Maps the names of tables to their machines.
using table_machines = std::map<std::string, state_machine*>;

/// Copies these shards of key tables. `rows_at` is left empty. @pre All tables are fit for a split.
[[nodiscard]] seed make_seed(const table_machines& tables, migration::shard_mask shards);
/// Does the same for job tables, but copies no job, and so takes the same time for any number of them.
/// @pre All tables are on disk.
[[nodiscard]] seed make_job_seed(const table_machines& tables);

/// Returns the machine of a partition that has these tables.
[[nodiscard]] std::unique_ptr<state_machine> make_partition_machine(
    std::map<std::string, named_machines::factory> tables);

}  // namespace bulwark::consensus::splits
