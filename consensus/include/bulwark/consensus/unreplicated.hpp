// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <caf/all.hpp>  // Programs written for earlier releases may rely on it.
#include <caf/behavior.hpp>
#include <caf/result.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "bulwark/actors/service_actor.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {

/// Returns the Unix time in milliseconds, or the virtual time if the actor system has a virtual clock.
[[nodiscard]] std::int64_t time_of_day_ms(caf::actor_system& system);

namespace detail {

template <class T, class... Commands, class... Queries>
caf::behavior answering_alone(service_actor* self, const std::shared_ptr<T>& state, message_list<Commands...>,
                              message_list<Queries...>) {
  const auto make_context = [self] {
    return apply_context{std::chrono::milliseconds{time_of_day_ms(self->home_system())}, self->handled()};
  };
  return {[=](const Commands& request) { return apply_to(*state, request, make_context()); }...,
          [=](const Queries& request) { return state->answer(request); }...,
          [=](const at_most&, const Queries& request) -> caf::result<reply_of_query<T, Queries>, at_most> {
            return {state->answer(request), at_most{}};
          }...};
}

}  // namespace detail

/// Spawns a test double that responds like a replicated<T>, from a state in memory. It also works in virtual
/// time. It does not support session_key, and it exits if apply() throws.
template <replicable T>
[[nodiscard]] caf::actor spawn_unreplicated(caf::actor_system& system,
                                            std::shared_ptr<T> state = std::make_shared<T>()) {
  const auto make_behavior = [](service_actor* self, const std::shared_ptr<T>& shared_state) {
    return detail::answering_alone(self, shared_state, typename T::commands{}, typename T::queries{});
  };
  return system.spawn(make_behavior, std::move(state));
}

}  // namespace bulwark::consensus
