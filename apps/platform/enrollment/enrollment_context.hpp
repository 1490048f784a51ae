// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>

#include "bulwark/cluster/unique_fd.hpp"
#include "bulwark/consensus/node_branches.hpp"
#include "bulwark/kv/front.hpp"
#include "bulwark/node/node_status.hpp"
#include "local_registry.hpp"

namespace bulwark::node {

/// The port for administration says the same whatever was wrong.
inline constexpr const char* not_let_in =
    "not let in: the token or the certificate is not valid here, or not any more; \"invite\" on a node "
    "prints a new token";

/// What the parts share that a node has if other machines may join it.
struct enrollment_context {
  std::shared_ptr<local_registry> own;
  const consensus::node_branches* branches = nullptr;  ///< lives until the process ends
  std::shared_ptr<node_facts> facts;
  /// Drains the node and ends it: for good, or to be started again.
  std::function<void(bool restarts)> end;
  kv::service clients;
};

/// Follows the register with links and with the node's file, and says where this node is. While it leads: has
/// the group follow, too.
[[nodiscard]] caf::actor spawn_reconciler(caf::actor_system& system, enrollment_context parts);

/// Exchanges registers with nodes to which there is no link: so those find each other that have moved, with
/// or without a quorum.
[[nodiscard]] caf::actor spawn_peer_discovery(caf::actor_system& system, enrollment_context parts);

/// Answers the one request of a connection to the port for administration. Blocks.
void serve_admin(const enrollment_context& parts, cluster::unique_fd socket);

/// Why no node or person can be let in yet; empty once all of the first nodes understand the register.
[[nodiscard]] std::string obstacle_to_founding(const enrollment_context& parts);

/// What its own control socket answers.
[[nodiscard]] nlohmann::json ask_self(const enrollment_context& parts, const nlohmann::json& request,
                                      std::chrono::milliseconds limit = std::chrono::seconds{2});

}  // namespace bulwark::node
