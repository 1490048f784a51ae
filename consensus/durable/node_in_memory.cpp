// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/node_in_memory.hpp"

#include <atomic>
#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/supervision/group_port.hpp"

namespace bulwark::consensus {

namespace {

constexpr node_life only_incarnation{1, 1};

using shared_group = std::atomic<std::shared_ptr<const membership_group>>;

caf::behavior in_memory_group(service_actor*, const std::shared_ptr<shared_group>& group,
                              const std::weak_ptr<services>& names) {
  const auto execute = [group, names](const group_order& order) {
    auto next = std::make_shared<membership_group>(*group->load());
    group_changes changes;
    group_answer reply{next->apply(order.what, changes)};
    group->store(std::move(next));
    if (const auto alive = names.lock()) alive->look();
    return reply;
  };
  execute({members::command{members::join{only_incarnation, "memory", {}}}});
  execute({members::command{members::ready{only_incarnation}}});
  return {execute, [group](const token_question& query) {
            return token_holds{group->load()->names().check(query.name, query.token) == registry_error::none};
          }};
}

/// Applies requests directly. `prefix_size` is the length of the prefix that names the state in each payload.
caf::behavior in_memory_replica(service_actor*, const std::shared_ptr<state_machine>& machine,
                                std::size_t prefix_size) {
  return {[machine, prefix_size](const submit& request) {
            const auto payload = request.payload.substr(prefix_size);
            const bool writes = request_kind{request.kind} == request_kind::write;
            return submit_result{static_cast<std::uint8_t>(outcome::done),
                                 writes ? machine->apply(payload) : machine->query(payload)};
          },
          [](get_replica_status) {
            replica_report status;
            status.voters = {status.leader = status.node = only_incarnation.node};
            return status;
          }};
}

}  // namespace

node_in_memory::node_in_memory(caf::actor_system& system, std::vector<application_part> parts) {
  const auto add = [&](child added) {
    added.ref = make_stable_ref(system, {.name = added.spec.id});
    return tree_.children.emplace_back(std::move(added)).ref;
  };
  services_options options{.self = only_incarnation.node};
  for (const auto& part : parts)
    for (const auto& state : part.states) {
      const auto replica = add(actor_child("replica-" + state.name, in_memory_replica, state.machine(),
                                           addressed_to(state.name, {}).size()));
      child proxy;
      proxy.spec.id = "state-" + state.name;
      proxy.start = [replica, spawn = state.front](caf::actor_system& actors, const caf::actor&) {
        return spawn(actors, replica);
      };
      options.everywhere[state.name] = add(std::move(proxy));
    }
  const auto group = std::make_shared<shared_group>(std::make_shared<const membership_group>());
  const auto group_client = make_stable_ref(system, {.name = "speaker"});
  options.group = {[group] { return group->load(); }, [] { return only_incarnation; }, group_client};
  names_ = std::make_shared<services>(system, std::move(options));
  tree_.children.emplace_back(actor_child("speaker", in_memory_group, group, names_)).ref = group_client;
  tree_.children.push_back(names_->as_child());
  std::erase_if(parts, [](const application_part& part) { return part.is_front; });
  for (auto& part_child : children_of(parts, *names_)) tree_.children.push_back(std::move(part_child));
}

node_in_memory::~node_in_memory() { names_->close(); }

}  // namespace bulwark::consensus
