// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <chrono>
#include <memory>

#include "bulwark/actors/service_actor.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {

/// Milliseconds since 1970, by the time of day; where time is virtual, by that.
[[nodiscard]] std::int64_t time_of_day_ms(caf::actor_system& system);

namespace detail {

template <class T, class... Commands, class... Queries>
caf::behavior answering_alone(service_actor* self, const std::shared_ptr<T>& state, message_list<Commands...>,
                              message_list<Queries...>) {
  const auto around = [self] {
    return apply_context{std::chrono::milliseconds{time_of_day_ms(self->home_system())}, self->handled()};
  };
  return {[=](const Commands& what) { return apply_to(*state, what, around()); }...,
          [=](const Queries& what) { return state->answer(what); }...,
          [=](const at_most&, const Queries& what) -> caf::result<reply_of_query<T, Queries>, at_most> {
            return {state->answer(what), at_most{}};
          }...};
}

}  // namespace detail

/// For tests, also in virtual time: an actor that answers as a replicated<T> does, from a state in memory. It
/// knows no session_key, and ends if apply() throws.
template <replicable T>
[[nodiscard]] caf::actor spawn_unreplicated(caf::actor_system& system,
                                            std::shared_ptr<T> state = std::make_shared<T>()) {
  const auto begin = [](service_actor* self, const std::shared_ptr<T>& kept) {
    return detail::answering_alone(self, kept, typename T::commands{}, typename T::queries{});
  };
  return system.spawn(begin, std::move(state));
}

}  // namespace bulwark::consensus
