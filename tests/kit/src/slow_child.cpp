// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/slow_child.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/later.hpp"
#include "bulwark/actors/messages.hpp"

namespace bulwark::testkit {

namespace {

caf::behavior dawdling(service_actor* self, const caf::actor_addr& supervisor, slowness takes) {
  const auto in = [self](duration length, const std::function<void()>& then) {
    length > duration::zero() ? bulwark::detail::wait_then(self, length, then) : then();
  };
  in(takes.to_start, [self, supervisor] {
    if (const auto above = caf::actor_cast<caf::actor>(supervisor)) self->send(above, child_ready{});
  });
  self->set_exit_handler([=](const caf::exit_msg& order) {
    in(takes.to_stop, [self, reason = order.reason] { self->quit(reason); });
  });
  return {[](child_ready) {}};
}

}  // namespace

child slow_child(std::string id, slowness takes) {
  child one;
  one.spec.id = std::move(id);
  one.reports_ready = true;
  one.start = [takes](caf::actor_system& system, const caf::actor& supervisor) {
    return caf::actor{system.spawn(dawdling, supervisor.address(), takes)};
  };
  return one;
}

}  // namespace bulwark::testkit
