// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/core/workflow_record.hpp"
#include "bulwark/consensus/key_control.hpp"
#include "bulwark/consensus/outbox.hpp"

namespace bulwark::consensus::workflows {

/// This job queue has one job for each running workflow.
inline constexpr const char* run_queue = "bulwark.workflow-runs";

BULWARK_FIELDS(task_result)
BULWARK_FIELDS(journal_entry)
BULWARK_FIELDS(parent_link)
BULWARK_FIELDS(new_entry)
BULWARK_FIELDS(slot_refill)

/// Creates the outbox entry for a message to a workflow.
[[nodiscard]] keys::outgoing message_to_workflow(caf::actor_system& system, const std::string& id,
                                                 const caf::message& content);

}  // namespace bulwark::consensus::workflows

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::workflows, 109, send_signal, workflow_record,
                              start_workflow, read_workflow, control_workflow, entry_result, claim_run,
                              update_run)
