// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "node/control_actor.hpp"

/// These admin operations work on the files of one node.
namespace bulwark::node {

void handle_log_ends(control_actor& self, operation_call& call);
/// Drops the replies that the store keeps for resent writes, because they can contain deleted values.
void handle_forget_answers(control_actor& self, operation_call& call);
/// Takes one step of a compaction. The field "up_to" has a slot for each group.
void handle_compact(control_actor& self, operation_call& call);

/// Describes the damaged keys on this node that wait for their repair, if there are any.
[[nodiscard]] std::optional<std::string> find_damage();

/// Adds the keys on disk to the response to `status`.
void add_storage(nlohmann::json& status, const consensus::node_partitions& partitions);

}  // namespace bulwark::node
