// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/abstract_actor.hpp>
#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <typeinfo>

namespace bulwark {

/// Returns the object that a handle refers to. The pointer is valid as long as the handle is held. Returns
/// null if the handle is empty, or if the actor has another type or runs in another process.
template <class Type>
[[nodiscard]] Type* actor_as(const caf::actor& handle) noexcept {
  if (!handle) return nullptr;
  auto* const actor = caf::actor_cast<caf::abstract_actor*>(handle);
  if constexpr (requires { static_cast<Type*>(actor); })
    if (&typeid(*actor) == &typeid(Type))
      return static_cast<Type*>(actor);  // This avoids a search through the base classes.
  return dynamic_cast<Type*>(actor);
}

/// A temporary handle may be the last reference, which would leave the pointer dangling.
template <class Type>
Type* actor_as(caf::actor&&) = delete;

}  // namespace bulwark
