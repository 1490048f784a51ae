// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>

#include "bulwark/supervision/core/child_spec.hpp"
#include "node/control.hpp"

/// What one node tells a lookout of itself.
namespace bulwark::node {

/// All that it takes no actor to know: `life`, `routers`, and of `events` and `samples` those behind `seen`.
[[nodiscard]] nlohmann::json glance_json(const control_options& of, const nlohmann::json& asked);

[[nodiscard]] nlohmann::json spec_json(const child_spec& spec);

}  // namespace bulwark::node
