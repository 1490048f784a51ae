// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>

#include "workflow_replay.hpp"

namespace bulwark::consensus::workflows {

/// Returns the future of one attempt of a run's job. It executes the workflow until that waits or ends, and
/// fails if the workflow's key cannot be reached.
later<packed> run_workflow(const services& names, const std::shared_ptr<const workflow_kind>& kind,
                           const claim_run& claim);

}  // namespace bulwark::consensus::workflows
