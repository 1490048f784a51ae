// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system_config.hpp>

namespace bulwark {

/// The setting for node_config_options::spare_threads.
inline constexpr char spare_threads_setting[] = "scheduler.spare-threads";

/// Has actor systems of this configuration run their actors by a worker_pool in place of CAF's scheduler, and
/// with a node_clock; "scheduler.policy" has no effect then, the other settings of the scheduler have.
void use_node_scheduler(caf::actor_system_config& config);

}  // namespace bulwark
