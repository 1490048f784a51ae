// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "bulwark/consensus/group_host.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/replicated_front.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {

/// Spawns an actor that answers the commands and queries of T by asking a replica of this process, whose
/// machine is a replicated_machine<T>. Part of replicated<T>; for those who build their own tree.
template <replicable T>
caf::actor spawn_replicated_front(caf::actor_system& system, const caf::actor& replica) {
  return system.spawn<detail::front_of<T>>(replica);
}

/// One of the states that the nodes of a cluster keep in their common log, see cluster_node_options::states.
struct replicated_state {
  std::string name;  ///< 1 to 255 bytes without a slash; under which it stands in the log: never change it
  std::function<std::unique_ptr<state_machine>()> machine;
  std::function<caf::actor(caf::actor_system&, const caf::actor& replica)> front;
};

/// A T as such a state. It is called as replicated<T> says.
template <replicable T>
[[nodiscard]] replicated_state replicate(std::string name) {
  const auto board = std::make_shared<schema_table>();
  return {.name = name,
          .machine = [board] { return std::make_unique<replicated_machine<T>>(table_of_process(board)); },
          .front = [name, board](caf::actor_system& system, const caf::actor& replica) -> caf::actor {
            return system.spawn<detail::front_of<T>>(replica, name, table_of_process(board));
          }};
}

template <replicable T>
requires(!has_form<T>) __attribute__((
    unavailable("this state cannot be read and written: declare it with BULWARK_FIELDS, in its own "
                "namespace"))) replicated_state replicate(std::string name);

/// A service whose state lives on several nodes, is the same on all of them, and outlives any minority.
///
/// Each node makes one, with the same T and the same members. What ref() is sent is answered like by any
/// actor: a T::commands goes through the log, and its reply comes once a majority has it on disk and it was
/// applied; a T::queries is answered from a state in which everything is that was acknowledged before it was
/// asked. A session_key in front of a command makes it safe to repeat. An at_most in front of a query says
/// how old its reply may be, and one behind the reply how old it is; such a query asks no other node. Errors
/// are replicated_error and say whether anything happened.
///
/// Below ref() is a supervision tree: links to the other members, the log, the replica, and what speaks T.
///
/// Threads: all functions may be called from any thread; one owner destroys it
/// Errors:  the constructor throws log_failure if the directory is another's or in use, std::runtime_error if
///          the port cannot be listened on, std::invalid_argument if the options cannot work
/// Bounds:  one in each actor system, which must be made with a node_config and add_replicated_messages()
template <replicable T>
class replicated {
 public:
  replicated(caf::actor_system& system, group_member_options options) {
    auto [name, machine, front] = replicate<T>({});
    member_ =
        std::make_unique<group_member>(system, std::move(options), std::move(machine), std::move(front));
  }

  /// One of many services of a process, each with a group of its own; see group_host::add().
  replicated(group_host& host, std::string name, group_id id = {}) {
    auto [none, machine, front] = replicate<T>({});
    group_ = host.add(std::move(name), std::move(machine), std::move(front), id);
  }

  /// What to send requests to; outlives crashes below it.
  [[nodiscard]] const caf::actor& ref() const { return member_ ? member_->front() : group_->front(); }
  /// Takes get_replica_status, transfer_leadership, change_group; a stable reference.
  [[nodiscard]] const caf::actor& replica() const { return member_ ? member_->replica() : group_->replica(); }
  /// @pre it has a member of its own, not one of a host
  [[nodiscard]] const group_member& member() const { return *member_; }

 private:
  std::unique_ptr<group_member> member_;  ///< or else:
  std::optional<hosted_group> group_;
};

/// Registers the message types of replicated services, and those of all below; call it before the actor
/// system is made.
void add_replicated_messages(caf::actor_system_config& config);

}  // namespace bulwark::consensus
