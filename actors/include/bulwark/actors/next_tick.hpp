// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Returns when periodic work is next due: at the next multiple of `period` on the clock. The periodic tasks
/// of a process thus share one wake-up, which costs more than most of the tasks. Virtual time has no
/// wake-ups, so there the work is due after exactly `period`.
[[nodiscard]] inline instant next_tick(caf::actor_system& system, duration period) {
  const auto latest = system.clock().now() + period;
  if (has_virtual_time(system) || period <= duration::zero()) return latest;
  return latest - latest.time_since_epoch() % period;
}

}  // namespace bulwark
