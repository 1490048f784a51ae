// SPDX-License-Identifier: BSD-3-Clause
// This file maintains a supervisor's tables, which map ids to children and addresses to incarnations.
#include <caf/default_attachable.hpp>
#include <utility>

#include "supervisor_actor.hpp"

namespace bulwark {

[[gnu::hot, gnu::flatten]] supervisor_actor::member* supervisor_actor::find_member(const std::string& id) {
  const auto found = members_.find(id);
  return found == members_.end() ? nullptr : &found->second;
}

[[gnu::hot, gnu::flatten]] void supervisor_actor::add_incarnation(const member& entry,
                                                                  const std::string& id) {
  incarnations_.insert_or_assign(entry.current.address(), incarnation{id, entry.generation});
}

[[gnu::hot, gnu::flatten]] std::optional<supervisor_actor::incarnation> supervisor_actor::take_incarnation(
    const caf::actor_addr& ended) {
  const auto found = incarnations_.find(ended);
  if (found == incarnations_.end()) return std::nullopt;
  std::optional<incarnation> taken{std::move(found->second)};
  // A linked child also sends an exit_msg, before or after its down_msg. CAF keeps the link until then.
  if (detach(caf::default_attachable::observe_token{ended, caf::default_attachable::link}) == 0)
    incarnations_.erase(found);
  else
    found->second = {.has_ended = true};
  return taken;
}

[[gnu::hot]] caf::actor supervisor_actor::member::take_current() {
  if (service) blocked.add(std::exchange(service, nullptr)->handler_watch().blocking());
  return std::exchange(current, {});
}

}  // namespace bulwark
