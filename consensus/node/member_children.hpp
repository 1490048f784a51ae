// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "bulwark/consensus/file_log_store.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/consensus/log_store.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "bulwark/supervision/supervisor.hpp"

/// What the tree of a member is made of, whether it has one group or many.
namespace bulwark::consensus {

/// See the parameter `backlog_bytes_max` of named_machines.
inline constexpr std::uint64_t unclaimed_backlog_bytes_max = 512u << 20;

[[nodiscard]] file_log_options log_options_of_node(std::filesystem::path directory,
                                                   const std::string& cluster, node_id self);

[[nodiscard]] child log_child(const caf::actor& ref, std::function<std::unique_ptr<log_store>()> open);

/// `on_ready`: called in each incarnation once it takes part; may be empty.
[[nodiscard]] child replica_child(const caf::actor& ref, replica_actor_options settings);

/// What stands before a replica.
[[nodiscard]] child front_child(std::string id, const caf::actor& ref, const caf::actor& replica,
                                group_member::front_factory make);

/// Asks the tree to stop, and waits; kills it if it takes too long.
void stop_and_wait(caf::actor_system& system, const caf::actor& root);

/// "link-n2".
[[nodiscard]] std::string link_name(std::uint32_t peer);
[[nodiscard]] child link_child(const link_options& link, const caf::actor& ref);

}  // namespace bulwark::consensus
