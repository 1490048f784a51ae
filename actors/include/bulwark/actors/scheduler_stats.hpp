// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>

namespace bulwark {

/// How the threads that run actors are doing; see scheduler_stats_of() in node_config.hpp.
struct scheduler_stats {
  std::size_t threads = 0;     ///< spare ones included; not those of actors with a thread of their own
  std::size_t spare = 0;       ///< threads that were added for blocked ones
  std::size_t blocked = 0;     ///< threads that were replaced, and are still in that turn
  std::size_t waiting = 0;     ///< actors that have messages and no thread
  std::uint64_t replaced = 0;  ///< turns so far that held others up until their thread was replaced
  std::uint64_t wakeups = 0;   ///< how often an idle thread was called
  std::size_t width = 0;       ///< actors of users that run side by side
};

}  // namespace bulwark
