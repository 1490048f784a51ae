// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstdint>

namespace bulwark::consensus {

/// Counts the appends to the logs of this process, and the time that writing and syncing them took.
struct sync_times {
  std::atomic<std::uint64_t> count{0};
  std::atomic<std::int64_t> nanoseconds{0};
};

inline sync_times process_sync_times;

}  // namespace bulwark::consensus
