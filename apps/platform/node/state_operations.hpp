// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "node/control_actor.hpp"

/// These admin operations work on the replicated data of the root group and the partitions.
namespace bulwark::node {

/// The optional fields "at" and "partition" name a log slot and the index of a partition.
void handle_hash(control_actor& self, operation_call& call);
/// Writes a backup. It omits the membership, which applies to this cluster only.
void handle_save_state(control_actor& self, operation_call& call);
void handle_drop_state(control_actor& self, operation_call& call);
/// Creates the partitions, with the fields "count" and "copies".
void handle_partition(control_actor& self, operation_call& call);
void handle_finalize_upgrade(control_actor& self, operation_call& call);

/// Adds the partitions to the response to `status`.
void add_partitions(nlohmann::json& status, const consensus::node_partitions& partitions);

}  // namespace bulwark::node
