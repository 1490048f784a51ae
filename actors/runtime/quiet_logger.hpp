// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system.hpp>
#include <caf/logger.hpp>

namespace bulwark {

/// A thread that spawns an actor gets to know CAF's logger, and from then on tells it of each launch, turn
/// and end, under a lock that all threads share. Where logging is compiled out, this makes it forget.
/// CAF 1 logs whatever it was compiled with, and takes no such lock.
inline void forget_quiet_logger([[maybe_unused]] caf::actor_system& system) {
#if CAF_MAJOR_VERSION == 0
  CAF_SET_LOGGER_SYS(CAF_LOG_LEVEL == CAF_LOG_LEVEL_QUIET ? nullptr : &system);
#endif
}

}  // namespace bulwark
