// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>
#include <memory>
#include <vector>

#include "bulwark/consensus/application_part.hpp"

namespace bulwark::consensus {

/// For tests, also in virtual time: the parts of an application on a node that is alone, and has neither disk
/// nor sockets. Its services and the machines of its states are the real ones; fronts are left out. The
/// system needs add_cluster_messages().
class node_in_memory {
 public:
  node_in_memory(caf::actor_system& system, std::vector<application_part> parts);
  ~node_in_memory();
  node_in_memory(const node_in_memory&) = delete;
  node_in_memory& operator=(const node_in_memory&) = delete;

  [[nodiscard]] const services& names() const { return *names_; }
  /// Nothing runs until this is started, once. It is to be stopped before the node is destroyed.
  [[nodiscard]] const supervisor_options& tree() const { return tree_; }

 private:
  std::shared_ptr<services> names_;
  supervisor_options tree_;
};

}  // namespace bulwark::consensus
