// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/abstract_actor.hpp>
#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <typeinfo>

namespace bulwark {

/// What stands behind a handle, as long as that is held. Null if it is of another type or process, or none.
template <class Type>
[[nodiscard]] Type* actor_as(const caf::actor& handle) noexcept {
  if (!handle) return nullptr;
  auto* const actor = caf::actor_cast<caf::abstract_actor*>(handle);
  if constexpr (requires { static_cast<Type*>(actor); })
    if (&typeid(*actor) == &typeid(Type))
      return static_cast<Type*>(actor);  // spares a walk through its bases
  return dynamic_cast<Type*>(actor);
}

/// A handle that is about to go may be the last.
template <class Type>
Type* actor_as(caf::actor&&) = delete;

}  // namespace bulwark
