// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/supervision/call_policy.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark::policy_actors {

/// Returns the distributed child that applies the limits of a policy for all nodes.
[[nodiscard]] child cluster_limiter_child(const services& names, const call_policy& policy);
/// Returns a reference to it. Throws std::runtime_error.
[[nodiscard]] caf::actor cluster_limiter_of(const services& names, const call_policy& policy);

}  // namespace bulwark::policy_actors
