// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "bulwark/cluster/child_process.hpp"
#include "bulwark/cluster/directory.hpp"
#include "bulwark/cluster/directory_lock.hpp"

namespace bulwark::cluster {

/// By the answer of a node to `status`.
[[nodiscard]] bool has_read_its_log(const nlohmann::json& status);

/// One node of a cluster that does not run, started only to be asked: nothing but the program of a node can
/// make a state of its log. Meanwhile nobody can start the cluster.
///
/// Errors: the constructor throws failure (unhealthy) if the node cannot start, with its reason.
class offline_node {
 public:
  /// Returns when the node has applied all that it knows to be chosen.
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
