// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::consensus::rows {

/// Tells the clients of the job queue and of stored HTTP responses about the disks. They may run on a node
/// that has no replica of those. It is thread-safe.
struct disk_notice {
  [[nodiscard]] static disk_notice& of_this_node() { return process_local<disk_notice>(); }

  std::atomic<bool> is_disk_used{};
  /// Until these times, the disk of some replica of the group is almost full.
  std::atomic<instant> root_short_until{}, jobs_short_until{};
};

}  // namespace bulwark::consensus::rows
