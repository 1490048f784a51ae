// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "job_runner.hpp"

namespace bulwark::consensus::jobs {

/// Gives an attempt to its worker. If the message is on disk, it reads that from the table first, and
/// postpones the attempt if that fails.
[[nodiscard]] later<attempt_result> run_on_worker(const caf::actor& worker, duration timeout,
                                                  const caf::actor& table, attempt_request request);

}  // namespace bulwark::consensus::jobs
