// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "bulwark/cluster/child_process.hpp"
#include "bulwark/cluster/directory.hpp"
#include "bulwark/cluster/directory_lock.hpp"

namespace bulwark::cluster {

/// Returns whether a node has read its log, given its response to `status`.
[[nodiscard]] bool has_read_its_log(const nlohmann::json& status);

/// Runs one node of a stopped cluster so that it can be queried; only a node can turn its log into a state.
/// The cluster cannot be started while this object exists.
///
/// Errors: the constructor throws failure (unhealthy) if the node cannot start, with its reason.
class offline_node {
 public:
  /// Returns when the node has applied every log entry that it knows to be chosen.
  offline_node(const cluster_directory& directory, const std::string& id);
  ~offline_node();
  offline_node(const offline_node&) = delete;
  offline_node& operator=(const offline_node&) = delete;

 private:
  const directory_lock lock_;
  const std::filesystem::path data_;
  child_process process_;
};

}  // namespace bulwark::cluster
