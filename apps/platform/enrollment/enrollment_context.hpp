// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>

#include "admin/store_support.hpp"
#include "bulwark/cluster/unique_fd.hpp"
#include "bulwark/consensus/node_branches.hpp"
#include "bulwark/consensus/node_partitions.hpp"
#include "bulwark/node/node_status.hpp"
#include "local_registry.hpp"
#include "node/operation_table.hpp"
#include "node/primary_service.hpp"

namespace bulwark::node {

/// The admin port returns this error for every authentication failure. Nodes of all releases compare the
/// text, so it must not change.
inline constexpr const char* access_denied =
    "not let in: the token or the certificate is not valid here, or not any more; \"invite\" on a node "
    "prints a new token";

/// The state that the enrollment components share. A node has them if other machines may join its cluster.
struct enrollment_context {
  std::shared_ptr<local_registry> registry;
  const consensus::node_branches* branches = nullptr;  ///< It lives until the process exits.
  std::shared_ptr<node_facts> facts;
  /// Drains the node and exits, either permanently or to be restarted.
  std::function<void(bool restarts)> stop;
  std::shared_ptr<primary_service> primary;
  cluster::store_support store;                            ///< It verifies uploaded backups.
  const operation_table* operations = nullptr;             ///< It lives until the process exits.
  const consensus::node_partitions* partitions = nullptr;  ///< It lives until the process exits.
  caf::actor audit{};
};

/// Spawns the actor that keeps the links and node.json in sync with the node registry, and announces this
/// node's address. On the leader, it also changes the members and voters to match the registry.
[[nodiscard]] caf::actor spawn_reconciler(caf::actor_system& system, enrollment_context context);

/// Spawns the actor that exchanges registries with nodes to which there is no link. This lets nodes find each
/// other after an address change, even without a quorum.
[[nodiscard]] caf::actor spawn_peer_discovery(caf::actor_system& system, enrollment_context context);

/// Serves the single request of a connection to the admin port. It blocks.
void serve_admin(const enrollment_context& context, cluster::unique_fd socket,
                 const std::function<void()>& on_request);

/// Returns why no node or user can be admitted yet, or an empty string once all initial nodes support the
/// node registry.
[[nodiscard]] std::string registry_creation_blocker(const enrollment_context& context);

/// Sends a request to this node's control socket and returns the response.
[[nodiscard]] nlohmann::json ask_control_socket(const enrollment_context& context,
                                                const nlohmann::json& request,
                                                std::chrono::milliseconds timeout = std::chrono::seconds{2});

}  // namespace bulwark::node
