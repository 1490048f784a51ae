// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/cluster/cluster_view.hpp"

/// The next steps that errors, `status` and the dashboard suggest. They depend on how the nodes were started.
/// tests/cluster/growing/advice.py runs the commands in them.
namespace bulwark::cluster {

[[nodiscard]] std::string advice_on_node(const cluster_view& view, const node_view& node, bool has_quorum);
[[nodiscard]] std::string advice_without_quorum(const cluster_view& view);
/// Says how to save the data if a majority of some group is lost for good. It is empty if no node can do
/// that.
[[nodiscard]] std::string advice_on_rescue(const cluster_view& view);
[[nodiscard]] std::string advice_to_start(bool has_launcher);

}  // namespace bulwark::cluster
