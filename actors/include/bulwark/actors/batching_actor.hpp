// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/system_actor.hpp"

namespace bulwark {

/// A system actor that makes batches of what it finds in its mailbox. When another actor wakes it, the actors
/// that are ready to run go first, for about a millisecond at most. Otherwise it would run after each of
/// them, and find one message. This header is internal and is not installed.
class batching_actor : public system_actor {
 public:
  explicit batching_actor(caf::actor_config& config);
};

}  // namespace bulwark
