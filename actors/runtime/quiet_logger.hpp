// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system.hpp>
#include <caf/logger.hpp>

namespace bulwark {

/// A thread that spawns an actor becomes attached to CAF's logger. It then reports each launch, turn and exit
/// under a global lock. This function detaches the thread if logging is compiled out. CAF 1 logs regardless
/// of its build options, and takes no such lock.
inline void forget_quiet_logger([[maybe_unused]] caf::actor_system& system) {
#if CAF_MAJOR_VERSION == 0
  CAF_SET_LOGGER_SYS(CAF_LOG_LEVEL == CAF_LOG_LEVEL_QUIET ? nullptr : &system);
#endif
}

}  // namespace bulwark
