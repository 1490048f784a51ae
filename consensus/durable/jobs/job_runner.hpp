// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <string>
#include <vector>

#include "bulwark/consensus/job_kind.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"

namespace bulwark::consensus::jobs {

/// Of the runner among services::local().
inline constexpr const char* runner_name = "jobs/runner";

/// To the runner: a job may be ready.
struct job_news {};

/// To a worker, which answers with a try_result.
struct try_order {
  packed input;
  job_attempt at;
};
struct try_result {
  attempt_outcome how = attempt_outcome::succeeded;
  packed output{};
  std::string problem{};
};

struct crew {
  std::string kind;
  job_options options;
  std::vector<caf::actor> workers;
  std::vector<std::string> former_kinds{};
};

/// Fetches as many jobs as workers are free, and reports what comes of them.
[[nodiscard]] caf::actor spawn_job_runner(caf::actor_system& system, node_context ties,
                                          std::vector<crew> crews, job_storage_options storage);

}  // namespace bulwark::consensus::jobs

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::jobs::job_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::jobs::try_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::jobs::try_result)
