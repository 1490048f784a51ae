// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "bulwark/actors/link.hpp"
#include "node/control.hpp"

namespace bulwark::node {

struct collector_options {
  control_options node;
  caf::actor control;  ///< This is a stable reference.
  std::shared_ptr<const peer_directory> peers;
  std::string host;                          ///< Other nodes know this node by this name or address.
  duration timeout{};                        ///< It limits the wait for the report of another node.
  std::shared_ptr<primary_service> primary;  ///< It shares the collector's link channel.
};

/// Returns the operations that only the dashboard offers. `stop` drains the node, which then stays down.
[[nodiscard]] std::vector<admin_operation> dashboard_operations(std::function<void()> stop);

/// Spawns the actor that collects the status of all nodes for the dashboard and routes the dashboard's
/// operations. It is idle between requests. Requests and responses are json_parcels; see
/// docs/protocol.md#dashboard-api. It reaches the collectors of other nodes over the links, so it needs
/// neither a leader nor a quorum.
[[nodiscard]] caf::actor spawn_status_collector(caf::actor_system& system, collector_options options);

}  // namespace bulwark::node
