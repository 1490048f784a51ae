// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>

#include "bulwark/actors/core/cluster_clock.hpp"

namespace bulwark {

/// Returns the time of day on which most nodes agree. It is that of this machine, unless the machine's clock
/// is more than five seconds off. This function is thread-safe. See docs/operating.md#clocks.
[[nodiscard]] time_range cluster_time();

/// Returns the same, or the virtual time of a deterministic_system.
[[nodiscard]] time_range cluster_time(caf::actor_system& system);

}  // namespace bulwark
