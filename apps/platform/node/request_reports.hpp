// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace bulwark::node {

/// Returns this node's spans of a trace or, without an ID, its recent slow and failed requests.
[[nodiscard]] nlohmann::json spans_json(const std::string& node, const std::string& trace_id);

/// Returns the totals of each route, service and job kind.
[[nodiscard]] nlohmann::json request_meters_json();

}  // namespace bulwark::node
