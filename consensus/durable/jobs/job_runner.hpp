// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <string>
#include <vector>

#include "bulwark/consensus/attempt_messages.hpp"
#include "bulwark/consensus/job_kind.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "direct_attempts.hpp"

namespace bulwark::consensus::jobs {

/// Notifies the runner that a job may be ready.
struct job_available {};

/// Asks a worker to run one attempt. The worker replies with an attempt_result.
struct attempt_request {
  packed input;
  job_attempt attempt;
};
using attempts::attempt_result;

/// Returns the result of an attempt that has ended with this error.
[[nodiscard]] attempt_result result_of_error(const caf::error& cause);

struct worker_pool {
  std::string kind;
  job_options options;
  std::vector<caf::actor> workers;
  std::vector<std::string> former_kinds{};
  direct_attempts direct{};
};

/// Yields whether the job is new, and then wakes the runner unless that is null.
[[nodiscard]] later<bool> submit_to(const caf::actor& table, const submit& command, const caf::actor& runner);

/// Spawns the runner, which fetches one job for each idle worker and reports the outcomes.
[[nodiscard]] caf::actor spawn_job_runner(caf::actor_system& system, node_context node,
                                          std::vector<worker_pool> pools, job_storage_options storage);

}  // namespace bulwark::consensus::jobs

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::jobs::job_available)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::jobs::attempt_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::jobs::direct_attempt)
