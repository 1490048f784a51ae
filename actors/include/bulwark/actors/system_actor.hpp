// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/service_actor.hpp"

namespace bulwark {

/// The base class of the actors that keep a node alive: supervisors, heartbeats, links and the replica. In a
/// system created with node_config, they have reserved threads and never wait for the handlers of other
/// actors. Their own handlers must therefore be quick.
class system_actor : public service_actor {
 public:
  explicit system_actor(caf::actor_config& config) : service_actor{config} { run_as_system_work(); }
};

}  // namespace bulwark
