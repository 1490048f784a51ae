// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/actors/behaviour_function.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/supervision/actor_child.hpp"

namespace bulwark {

/// Runs an actor with this behaviour on each node, published as "NAME/1", "NAME/2" and so on.
/// `names.router(name)` spreads requests over them. The behaviour may take `const services&` as its last
/// parameter.
///
///     caf::behavior pricing(service_actor* self, int cents_each);
///     .parts = {service("pricer", pricing, 25)}
///
/// The arguments are copied when the node starts; `std::ref(variable)` gives the value of an option.
template <class Self, class... Parameters, class... Arguments>
[[nodiscard]] application_part service(std::string name, caf::behavior (*behaviour)(Self*, Parameters...),
                                       Arguments... arguments) {
  return {.children = [=](const services& names) {
    const auto instance = name + '/' + std::to_string(names.node());
    if constexpr (sizeof...(Parameters) == sizeof...(Arguments))
      return std::vector{published(names, instance, actor_child(name, behaviour, arguments...))};
    else
      return std::vector{published(names, instance, actor_child(name, behaviour, arguments..., names))};
  }};
}

/// Does the same for a lambda with captures. Each incarnation of the actor has its own copy.
template <detail::behaviour_function Function, class... Arguments>
[[nodiscard]] application_part service(std::string name, Function behaviour, Arguments... arguments) {
  return service(std::move(name), detail::pointer_to_call<Function>, std::move(behaviour),
                 std::move(arguments)...);
}

/// Declares a T that is replicated on all nodes; see consensus::replicate(). `names.whereis(name)` finds it.
template <consensus::replicable T>
[[nodiscard]] application_part shared_state(std::string name) {
  return {.states = {consensus::replicate<T>(std::move(name))}};
}

template <consensus::replicable T>
requires(!has_form<T>) __attribute__((
    unavailable("this state cannot be read and written: declare it with BULWARK_FIELDS, in its own "
                "namespace"))) application_part shared_state(std::string name);

}  // namespace bulwark
