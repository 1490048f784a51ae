// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "bulwark/cluster/cluster_config.hpp"
#include "bulwark/cluster/directory.hpp"

namespace bulwark::cluster {

/// Says how far the logs of some nodes reach. A group is "root", or the name of a partition.
struct log_ends {
  std::map<std::string, std::uint64_t> furthest;  ///< This has the last slot of each group on any node.
  std::map<std::string, std::vector<std::string>> groups_by_node;
  std::string problem;  ///< If a node has not told, this names it and says why.
};

[[nodiscard]] log_ends ask_log_ends(const cluster_directory& directory, const cluster_config& config,
                                    std::chrono::milliseconds timeout);

}  // namespace bulwark::cluster
