// SPDX-License-Identifier: BSD-3-Clause
#include "node_disks.hpp"

#include <filesystem>

#include "bulwark/cluster/failure.hpp"
#include "bulwark/consensus/data_directory.hpp"

namespace bulwark::cluster {
namespace {

consensus::data_directory open_data(const cluster_directory& directory, const cluster_config& config,
                                    const node_entry& node) {
  return {directory.node_data(node.id), {config.cluster, consensus::node_id{node.number}}};
}

}  // namespace

void make_node_data(const cluster_directory& directory, const cluster_config& config) {
  try {
    for (const auto& node : config.nodes) open_data(directory, config, node);
  } catch (const consensus::log_failure& problem) {
    throw failure(exit_code::unhealthy, problem.what());
  }
}

void note_lost_data(const cluster_directory& directory, const cluster_config& config,
                    const node_entry& node) {
  if (std::filesystem::exists(directory.node_data(node.id) / "identity")) return;
  try {
    open_data(directory, config, node).note_emptied();
  } catch (const consensus::log_failure&) {
    // The node will hit the same error and log it.
  }
}

}  // namespace bulwark::cluster
