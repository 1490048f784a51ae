// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>

#include "bulwark/supervision/core/child_spec.hpp"
#include "node/control.hpp"

/// Builds the report that a node sends to a status collector.
namespace bulwark::node {

/// Returns the fields that need no request to an actor: `life`, `disk`, `routers`, and the `events` and
/// `samples` after the cursor `seen`.
[[nodiscard]] nlohmann::json node_report_json(const control_options& node, const nlohmann::json& request);

[[nodiscard]] nlohmann::json spec_json(const child_spec& spec);

}  // namespace bulwark::node
