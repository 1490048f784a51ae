// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_addr.hpp>
#include <string>

#include "bulwark/actors/core/circuit_breaker.hpp"
#include "bulwark/actors/core/event.hpp"

namespace bulwark::policy_actors {

/// Shows the state of a policy on this node in events, in `status` and in the metrics.
class policy_status {
 public:
  policy_status(std::string name, caf::actor_addr supervisor)
      : name_{std::move(name)}, supervisor_{std::move(supervisor)} {}

  /// Call this whenever the breaker may have changed its state.
  void observe(const circuit_breaker& breaker);
  /// `consequence` is empty while the cluster's limiter is available.
  void set_limiter_outage(const std::string& consequence) const;
  /// A future that never ends keeps its permit, because its dependency may still be working.
  void set_longest_call(duration length) const;
  void publish(std::size_t running, std::size_t waiting) const;
  void clear() const;

  std::uint64_t calls = 0, failures = 0, rejections = 0, denied_retries = 0, hedges = 0;

 private:
  void emit(event_kind kind, exit_status reason) const;

  const std::string name_;
  const caf::actor_addr supervisor_;
  circuit_state state_ = circuit_state::closed;
};

}  // namespace bulwark::policy_actors
