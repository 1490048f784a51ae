// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>
#include <memory>
#include <vector>

#include "bulwark/consensus/application_part.hpp"

namespace bulwark::consensus {

/// Runs the parts of an application on a single node without a disk or sockets, for tests in real or virtual
/// time. The services and state machines are the real ones, but frontends are left out. The actor system must
/// be configured with add_cluster_messages().
class node_in_memory {
 public:
  node_in_memory(caf::actor_system& system, std::vector<application_part> parts);
  ~node_in_memory();
  node_in_memory(const node_in_memory&) = delete;
  node_in_memory& operator=(const node_in_memory&) = delete;

  [[nodiscard]] const services& names() const { return *names_; }
  /// Returns the node's supervision tree. Nothing runs until the caller starts it. Start it only once, and
  /// stop it before the node is destroyed.
  [[nodiscard]] const supervisor_options& tree() const { return tree_; }

 private:
  std::shared_ptr<services> names_;
  supervisor_options tree_;
};

}  // namespace bulwark::consensus
