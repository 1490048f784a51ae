// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/simulated_process.hpp"

/// A request fails with the same error whether its receiver has exited or its node has died. The time of the
/// last lost link tells the two apart. This header is internal and is not installed.
namespace bulwark {

namespace detail {

struct last_link_loss {
  std::atomic<instant> recent_until{instant::min()};
};

}  // namespace detail

/// Call this before the requests that were on the link fail.
inline void note_link_loss() {
  process_local<detail::last_link_loss>().recent_until = steady_now() + std::chrono::seconds{2};
}

[[nodiscard]] inline bool has_just_lost_link() {
  return steady_now() < process_local<detail::last_link_loss>().recent_until.load();
}

}  // namespace bulwark
