// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/local_replicas.hpp"

/// These implement the functions of node_partitions with the same names.
namespace bulwark::consensus::partitions {

[[nodiscard]] later<log_positions> find_log_ends(const context_ptr& context, const local_replicas& replicas);
[[nodiscard]] later<std::string> compact_step(const context_ptr& context, const local_replicas& replicas,
                                              const log_positions& up_to);
[[nodiscard]] std::vector<std::string> find_leftovers(const partition_context& context,
                                                      const local_replicas& replicas);

}  // namespace bulwark::consensus::partitions
