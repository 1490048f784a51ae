// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>

namespace bulwark {

/// Describes the threads that run actors. See scheduler_stats_of() in node_config.hpp.
struct scheduler_stats {
  std::size_t threads = 0;     ///< The number of threads, including spares but not those of detached actors.
  std::size_t spare = 0;       ///< The number of threads that were added to replace blocked threads.
  std::size_t blocked = 0;     ///< The number of replaced threads that are still in the blocking turn.
  std::size_t waiting = 0;     ///< The number of actors that have messages and wait for a thread.
  std::uint64_t replaced = 0;  ///< The total number of turns whose thread was replaced for blocking others.
  std::uint64_t wakeups = 0;   ///< The total number of times that an idle thread was woken.
  std::size_t width = 0;       ///< The number of user actors that can run in parallel.
};

}  // namespace bulwark
