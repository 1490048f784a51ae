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

constexpr node_life only_life{1, 1};

using seen_group = std::atomic<std::shared_ptr<const membership_group>>;

caf::behavior deciding_alone(service_actor*, const std::shared_ptr<seen_group>& seen,
                             const std::weak_ptr<services>& names) {
  const auto tell = [seen, names](const group_order& order) {
    auto next = std::make_shared<membership_group>(*seen->load());
    group_changes changes;
    group_answer told{next->apply(order.what, changes)};
    seen->store(std::move(next));
    if (const auto there = names.lock()) there->look();
    return told;
  };
  tell({members::command{members::join{only_life, "memory", {}}}});
  tell({members::command{members::ready{only_life}}});
  return {tell, [seen](const token_question& asked) {
            return token_holds{seen->load()->names().check(asked.name, asked.token) == registry_error::none};
          }};
}

/// `address`: the bytes in front of each payload, which name the state.
caf::behavior applying_alone(service_actor*, const std::shared_ptr<state_machine>& machine,
                             std::size_t address) {
  return {[machine, address](const submit& what) {
            const auto payload = what.payload.substr(address);
            const bool writes = request_kind{what.kind} == request_kind::write;
            return submit_result{static_cast<std::uint8_t>(outcome::done),
                                 writes ? machine->apply(payload) : machine->query(payload)};
          },
          [](get_replica_status) {
            replica_report is;
            is.voters = {is.leader = is.node = only_life.node};
            return is;
          }};
}

}  // namespace

node_in_memory::node_in_memory(caf::actor_system& system, std::vector<application_part> parts) {
  const auto add = [&](child one) {
    one.ref = make_stable_ref(system, {.name = one.spec.id});
    return tree_.children.emplace_back(std::move(one)).ref;
  };
  services_options options{.self = only_life.node};
  for (const auto& one : parts)
    for (const auto& state : one.states) {
      const auto replica = add(actor_child("replica-" + state.name, applying_alone, state.machine(),
                                           addressed_to(state.name, {}).size()));
      child front;
      front.spec.id = "state-" + state.name;
      front.start = [replica, spawn = state.front](caf::actor_system& in, const caf::actor&) {
        return spawn(in, replica);
      };
      options.everywhere[state.name] = add(std::move(front));
    }
  const auto seen = std::make_shared<seen_group>(std::make_shared<const membership_group>());
  const auto speaker = make_stable_ref(system, {.name = "speaker"});
  options.group = {[seen] { return seen->load(); }, [] { return only_life; }, speaker};
  names_ = std::make_shared<services>(system, std::move(options));
  tree_.children.emplace_back(actor_child("speaker", deciding_alone, seen, names_)).ref = speaker;
  tree_.children.push_back(names_->as_child());
  std::erase_if(parts, [](const application_part& one) { return one.is_front; });
  for (auto& one : children_of(parts, *names_)) tree_.children.push_back(std::move(one));
}

node_in_memory::~node_in_memory() { names_->close(); }

}  // namespace bulwark::consensus
