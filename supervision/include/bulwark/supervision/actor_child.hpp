// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system.hpp>
#include <caf/behavior.hpp>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark {

struct actor_child_options {
  /// Its handlers wait for databases, files or time. Each incarnation gets a thread of its own, so that no
  /// other actor waits for it even for a moment. In virtual time it runs like any other actor.
  bool blocking = false;
};

/// A child that is an actor with this behaviour, and with the defaults of child_spec:
///
///     caf::behavior pricing(service_actor* self, int cents_each);
///     actor_child("pricer", pricing, 25)
///     actor_child("ledger", {.blocking = true}, booking, database)
///
/// Each incarnation gets a copy of the arguments.
template <class Self, class... Parameters, class... Arguments>
[[nodiscard]] child actor_child(std::string id, actor_child_options options,
                                caf::behavior (*behaviour)(Self*, Parameters...), Arguments&&... arguments) {
  using given = std::tuple<std::decay_t<Parameters>...>;
  child one;
  one.spec.id = std::move(id);
  one.start = [options, behaviour, all = given{std::forward<Arguments>(arguments)...}](
                  caf::actor_system& system, const caf::actor&) -> start_result {
    // Always with an argument: CAF reads through a null pointer to find the actor of a function without any.
    const auto begin = [behaviour](Self* self, const given& copy) {
      return std::apply([&](const auto&... each) { return behaviour(self, each...); }, copy);
    };
    if (options.blocking && !has_virtual_time(system))
      return caf::actor{system.spawn<caf::detached>(begin, all)};
    return caf::actor{system.spawn(begin, all)};
  };
  return one;
}

template <class Self, class... Parameters, class... Arguments>
[[nodiscard]] child actor_child(std::string id, caf::behavior (*behaviour)(Self*, Parameters...),
                                Arguments&&... arguments) {
  return actor_child(std::move(id), actor_child_options{}, behaviour, std::forward<Arguments>(arguments)...);
}

}  // namespace bulwark
