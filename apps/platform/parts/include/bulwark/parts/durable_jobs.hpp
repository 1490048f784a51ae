// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <vector>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/job_kind.hpp"

namespace bulwark {

/// Adds a replicated job queue, workers on every node and the command `jobs`; see docs/jobs.md. An
/// application has at most one such part, which lists all its job kinds. Submit jobs with job_queue.
///
///     .parts = {durable_jobs({worker_for<send_mail>(deliver), worker_for<resize>(shrink, {.workers = 2})})}
[[nodiscard]] application_part durable_jobs(std::vector<job_kind> kinds, job_storage_options storage = {});
/// Use this overload if the workers need the services of their node or the values of options.
[[nodiscard]] application_part durable_jobs(std::function<std::vector<job_kind>(const services&)> make_kinds,
                                            job_storage_options storage = {});

}  // namespace bulwark
