// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/make_actor.hpp>
#include <utility>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/invariant.hpp"

namespace bulwark {

namespace request_tracing {
struct request_meter;
}

/// An actor without a mailbox or thread that represents other actors, such as a stable reference or a router.
/// Subclasses override enqueue(), which runs in the sender's thread. A proxy can be monitored like any actor.
class proxy_actor : public detail::actor_without_mailbox {
 public:
  /// Terminates the proxy. The first call notifies its monitors and links.
  void end(caf::error reason) {
    let_go();
    cleanup(std::move(reason), nullptr);
  }

  /// ask() counts and traces the requests to this proxy under the name of this meter, unless it is null.
  std::atomic<request_tracing::request_meter*> meter{nullptr};

 protected:
  explicit proxy_actor(caf::actor_config& config) : actor_without_mailbox{config} {}

  /// Runs at the start of each end(). It releases the targets and answers pending requests.
  virtual void let_go() {}
  /// Runs when the last handle is released. An override must call end().
  void on_unreachable() override { end(caf::make_error(caf::exit_reason::unreachable)); }
};

template <class Proxy, class... Arguments>
[[nodiscard]] caf::actor make_proxy(caf::actor_system& system, Arguments&&... arguments) {
  caf::actor_config config;
  return caf::make_actor<Proxy, caf::actor>(system.next_actor_id(), system.node(), &system, config,
                                            std::forward<Arguments>(arguments)...);
}

/// Gives a proxy the meter of the service with this name, unless it has one.
void meter_as_service(const caf::actor& handle, const std::string& name);

/// @pre the handle was made by make_proxy<Proxy>()
template <class Proxy>
[[nodiscard]] Proxy& proxy_behind(const caf::actor& handle) {
  auto* found = actor_as<Proxy>(handle);
  BULWARK_INVARIANT(found != nullptr);
  return *found;
}

/// Creates a proxy for one actor. The proxy's `target_ended(reason)` is called when the target exits, or
/// immediately if it has already exited.
template <class Proxy, class... Arguments>
[[nodiscard]] caf::actor make_proxy_for(caf::actor_system& system, const caf::actor& target,
                                        Arguments&&... arguments) {
  BULWARK_INVARIANT(target);
  auto proxy = make_proxy<Proxy>(system, target, std::forward<Arguments>(arguments)...);
  target->attach_functor([weak = proxy.address()](const caf::error& reason) {
    if (const auto strong = caf::actor_cast<caf::actor>(weak))
      proxy_behind<Proxy>(strong).target_ended(reason);
  });
  return proxy;
}

}  // namespace bulwark
