// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/service_actor.hpp"

namespace bulwark {

/// The base of the actors that keep a node alive: supervisors, heartbeats, links, the replica. In a system
/// made with node_config they have threads set aside, and never wait for the handlers of other actors. So
/// their own handlers must be quick.
class system_actor : public service_actor {
 public:
  explicit system_actor(caf::actor_config& config) : service_actor{config} { run_as_system_work(); }
};

}  // namespace bulwark
