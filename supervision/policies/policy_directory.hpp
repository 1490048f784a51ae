// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/expected.hpp>
#include <functional>
#include <string>

#include "bulwark/supervision/call_policy.hpp"

/// Finds the actors of policies by their actor system, which is all that a future knows. It is thread-safe.
namespace bulwark::policy_actors {

/// The entry lasts until the stable reference is closed or replaced.
void register_policy(const call_policy& policy, const caf::actor& ref);

/// Fails if `expected` is given and the registered policy has other options.
[[nodiscard]] caf::expected<caf::actor> find_policy(caf::actor_system& system, const std::string& name,
                                                    const policy_options* expected = nullptr);

/// An isolated process uses the policies of its node.
void find_policies_with(std::function<caf::actor(const std::string& name)> find);

}  // namespace bulwark::policy_actors
