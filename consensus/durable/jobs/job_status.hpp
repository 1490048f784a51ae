// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

#include "bulwark/consensus/core/job_messages.hpp"

namespace bulwark::consensus::jobs {

/// Shows the state of the cluster's jobs in this node's `status`, log and metrics.
void publish_job_status(const counts& counted, std::int64_t now_ms);
/// Does the same for the queue whose jobs execute workflows.
void publish_workflow_run_status(const counts& counted);

/// Returns whether the counts of workflow runs that this node has published last contain a dead letter.
[[nodiscard]] bool has_dead_lettered_workflows();
/// The ID of a run's job is that of its workflow, followed by two numbers.
[[nodiscard]] std::string workflow_id_of_run(const std::string& job_id);

}  // namespace bulwark::consensus::jobs
