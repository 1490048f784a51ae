// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>

#include "bulwark/cluster/child_process.hpp"

namespace bulwark::cluster {

/// What is to be said of the end of a node that nobody asked for.
struct node_end {
  std::string reason;       ///< one line: "exit code 73: … belongs to node n2"
  bool is_lasting = false;  ///< it will end so again until somebody has changed something
  bool in_use = false;      ///< as long as somebody else has a port or the directory
};

/// By the node's own last words; if it left none, the last line of its log is the best guess. `ports` says
/// who has its ports, see port_trouble().
node_end explain_end(const child_process& process, const child_end& end, const std::filesystem::path& log,
                     const std::string& ports);

}  // namespace bulwark::cluster
