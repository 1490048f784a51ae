// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "bulwark/actors/peer_directory.hpp"
#include "node/control.hpp"

/// Combines the reports of all nodes. `reports` maps node names to their reports. A report is null if its
/// node has not responded, and may come from another release.
namespace bulwark::node {

using node_hosts = std::map<std::uint32_t, std::string>;

/// Builds the response to /look on the node `local`. Other fields of `reports` are passed through.
[[nodiscard]] nlohmann::json cluster_report_json(const control_options& local, const node_hosts& hosts,
                                                 const peer_list& peers, nlohmann::json reports);

/// Returns the node that executes an operation that names `node`, for the routes that depend on the cluster's
/// status. Throws cluster::failure if the operation is unsafe or impossible.
[[nodiscard]] std::uint32_t executing_node(dashboard_route route, const std::string& node,
                                           const node_hosts& hosts, const nlohmann::json& reports);

}  // namespace bulwark::node
