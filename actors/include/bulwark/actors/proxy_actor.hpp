// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system.hpp>
#include <caf/make_actor.hpp>
#include <utility>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/invariant.hpp"

namespace bulwark {

/// An actor without mailbox and thread that stands for others, such as a stable reference or a router. It
/// overrides enqueue(), which runs in the thread of each sender, and can be monitored like any actor.
class proxy_actor : public detail::actor_without_mailbox {
 public:
  /// Tells whoever monitors it or is linked to it, the first time.
  void end(caf::error reason) {
    let_go();
    cleanup(std::move(reason), nullptr);
  }

 protected:
  explicit proxy_actor(caf::actor_config& config) : actor_without_mailbox{config} {}

  /// Before each end(): gives up what it stands for, and answers those who wait.
  virtual void let_go() {}
  /// Nobody holds it any more. Must end() it.
  void on_unreachable() override { end(caf::make_error(caf::exit_reason::unreachable)); }
};

template <class Proxy, class... Arguments>
[[nodiscard]] caf::actor make_proxy(caf::actor_system& system, Arguments&&... arguments) {
  caf::actor_config config;
  return caf::make_actor<Proxy, caf::actor>(system.next_actor_id(), system.node(), &system, config,
                                            std::forward<Arguments>(arguments)...);
}

/// @pre the handle was made by make_proxy<Proxy>()
template <class Proxy>
[[nodiscard]] Proxy& proxy_behind(const caf::actor& handle) {
  auto* found = actor_as<Proxy>(handle);
  BULWARK_INVARIANT(found != nullptr);
  return *found;
}

/// A proxy for one actor, whose end it is told by `target_ended(reason)`: at once if that has ended already.
template <class Proxy, class... Arguments>
[[nodiscard]] caf::actor make_proxy_for(caf::actor_system& system, const caf::actor& target,
                                        Arguments&&... arguments) {
  BULWARK_INVARIANT(target);
  auto proxy = make_proxy<Proxy>(system, target, std::forward<Arguments>(arguments)...);
  target->attach_functor([weak = proxy.address()](const caf::error& reason) {
    if (const auto held = caf::actor_cast<caf::actor>(weak)) proxy_behind<Proxy>(held).target_ended(reason);
  });
  return proxy;
}

}  // namespace bulwark
