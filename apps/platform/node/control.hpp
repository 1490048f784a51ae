// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/consensus/member_board.hpp"
#include "bulwark/consensus/node_partitions.hpp"
#include "bulwark/node/event_ring.hpp"
#include "bulwark/node/node_status.hpp"
#include "bulwark/supervision/services.hpp"
#include "operation_table.hpp"
#include "primary_service.hpp"

namespace bulwark::node {

struct control_options {
  std::filesystem::path directory;  ///< gets control.sock
  std::shared_ptr<const node_facts> facts;
  std::uint32_t node = 0;
  std::function<caf::actor()> root;                      ///< the root supervisor; empty before it exists
  caf::actor replica;                                    ///< stable reference
  caf::actor heartbeats;                                 ///< stable reference
  caf::actor speaker;                                    ///< stable reference; see group_port
  std::shared_ptr<const consensus::member_board> board;  ///< what the group decided
  std::optional<services> names;                         ///< of the cluster
  std::shared_ptr<const event_ring> events;              ///< what the tree did lately
  std::shared_ptr<const primary_service> primary;
  std::shared_ptr<const operation_table> operations;
  const consensus::node_partitions* partitions = nullptr;  ///< lives until the process exits
  /// Counts the questions to services that it has taken and not answered.
  std::shared_ptr<std::atomic<std::size_t>> open_asks;
  std::function<void()> drain;  ///< ends the node as SIGTERM does
  std::function<later<done>()> finalize_upgrade;
  std::function<bool()> has_chosen_voters = [] { return false; };
  caf::actor audit;  ///< This is a stable reference; see audit/audit_actor.hpp.
  /// Adds the state of continuous backups to the response to `status`.
  std::function<void(nlohmann::json& status, bool is_brief)> add_backups = [](nlohmann::json&, bool) {};
};

/// Returns the rows of the operation table that every node has.
[[nodiscard]] std::vector<admin_operation> node_operations();

/// Spawns the actor that serves the operation table on the node's control socket. Requests and responses are
/// one JSON object per line; docs/protocol.md#admin-protocol lists their fields. Anyone who can open the
/// socket (mode 0600) has all permissions. Actors may send the same requests as a json_parcel. Throws
/// std::exception if the socket cannot be created.
caf::actor spawn_control(caf::actor_system& system, control_options options);

}  // namespace bulwark::node
