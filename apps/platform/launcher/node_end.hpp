// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>

#include "bulwark/cluster/child_process.hpp"

namespace bulwark::cluster {

/// Explains why a node exited unexpectedly.
struct node_end {
  std::string reason;       ///< This is one line, such as "exit code 73: … belongs to node n2".
  bool is_lasting = false;  ///< Restarts will fail in the same way until the cause is fixed.
  bool in_use = false;      ///< Restarts will fail while another process holds a port or the directory.
};

/// Uses the exit reason that the node reported, or else the last line of its log. `ports` names the processes
/// that hold the node's ports; see port_trouble().
node_end explain_end(const child_process& process, const child_end& end, const std::filesystem::path& log,
                     const std::string& ports);

}  // namespace bulwark::cluster
