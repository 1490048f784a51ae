// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// When periodic work is due again: within `period`, at a multiple of it on the clock. So all such work of a
/// process falls together and shares one wake-up, which costs more than most of it. In virtual time, where
/// nothing is woken, after exactly `period`.
[[nodiscard]] inline instant next_tick(caf::actor_system& system, duration period) {
  const auto latest = system.clock().now() + period;
  if (has_virtual_time(system) || period <= duration::zero()) return latest;
  return latest - latest.time_since_epoch() % period;
}

}  // namespace bulwark
