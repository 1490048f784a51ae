// SPDX-License-Identifier: BSD-3-Clause
#include "tree_inspection.hpp"

#include "bulwark/actors/actor_as.hpp"
#include "trees/supervisor_actor.hpp"

namespace bulwark::testkit::detail {

namespace {

const supervisor_actor* running_supervisor(const caf::actor& handle) {
  const auto* supervisor = actor_as<const supervisor_actor>(handle);
  if (!supervisor || supervisor->getf(caf::abstract_actor::is_terminated_flag)) return nullptr;
  return supervisor;
}

}  // namespace

caf::actor find_child(caf::actor root, std::string_view path) {
  auto current = std::move(root);
  while (!path.empty()) {
    const auto* supervisor = running_supervisor(current);
    if (!supervisor) return {};
    const auto id = path.substr(0, path.find('/'));
    path.remove_prefix(std::min(path.size(), id.size() + 1));
    current = supervisor->incarnation_of(std::string{id});
  }
  return current;
}

std::vector<std::pair<std::string, std::string>> child_states(const caf::actor& root) {
  std::vector<std::pair<std::string, std::string>> states;
  const auto* supervisor = running_supervisor(root);
  if (!supervisor) return states;
  for (const auto& entry : supervisor->describe().children) {
    states.emplace_back(entry.id, entry.state);
    for (const auto& [path, state] : child_states(supervisor->incarnation_of(entry.id)))
      states.emplace_back(entry.id + '/' + path, state);
  }
  return states;
}

void inject_crash(const caf::actor& victim, std::string_view reason) {
  auto error = caf::make_error(caf::sec::runtime_error, std::string{"injected"}, std::string{reason});
  caf::anon_send<caf::message_priority::high>(victim, caf::exit_msg{victim.address(), std::move(error)});
}

}  // namespace bulwark::testkit::detail
