// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/slow_child.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/later.hpp"
#include "bulwark/actors/messages.hpp"

namespace bulwark::testkit {

namespace {

caf::behavior slow_behavior(service_actor* self, const caf::actor_addr& supervisor, slowness delays) {
  const auto run_after = [self](duration delay, const std::function<void()>& callback) {
    if (delay > duration::zero()) {
      bulwark::detail::wait_then(self, delay, callback);
    } else {
      callback();
    }
  };
  run_after(delays.to_start, [self, supervisor] {
    if (const auto parent = caf::actor_cast<caf::actor>(supervisor)) self->send(parent, child_ready{});
  });
  self->set_exit_handler([=](const caf::exit_msg& request) {
    run_after(delays.to_stop, [self, reason = request.reason] { self->quit(reason); });
  });
  return {[](child_ready) {}};
}

}  // namespace

child slow_child(std::string id, slowness delays) {
  child result;
  result.spec.id = std::move(id);
  result.reports_ready = true;
  result.start = [delays](caf::actor_system& system, const caf::actor& supervisor) {
    return caf::actor{system.spawn(slow_behavior, supervisor.address(), delays)};
  };
  return result;
}

}  // namespace bulwark::testkit
