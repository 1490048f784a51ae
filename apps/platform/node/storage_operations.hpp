// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "node/control_actor.hpp"

/// These admin operations work on the files of one node.
namespace bulwark::node {

void handle_log_ends(control_actor& self, operation_call& call);
/// Takes one step of a compaction. The field "up_to" has a slot for each group.
void handle_compact(control_actor& self, operation_call& call);

/// Adds the keys on disk to the response to `status`.
void add_storage(nlohmann::json& status, const consensus::node_partitions& partitions);

}  // namespace bulwark::node
