// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"

/// These functions serve the commands that act on one node. All of them throw failure.
namespace bulwark::cluster {

/// Returns the number in a node's name, such as 2 for "n2".
[[nodiscard]] std::uint32_t require_node_number(const std::string& name);

/// Returns the parsed response if it reports success. `advice` is shown if `target` was unreachable.
nlohmann::ordered_json require_answer(const control_answer& answer, const std::string& target,
                                      const std::string& advice);

/// Fails unless `up` runs the cluster on this machine.
void require_launcher(const cluster_directory& directory);

/// Sends the launcher a request about node `id`, and prints `done` on success. A remote node is stopped or
/// restarted through the admin port instead.
exit_code act_on_node(const common_options& common, const std::string& id, nlohmann::ordered_json request,
                      const std::string& done, std::chrono::milliseconds timeout);

}  // namespace bulwark::cluster
