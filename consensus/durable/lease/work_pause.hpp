// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::consensus {

/// A restored cluster can begin with a pause of all work that no request has asked for: jobs, reminders and
/// outboxes, and thereby schedules and workflows. It is thread-safe.
struct work_pause {
  [[nodiscard]] static work_pause& of_this_node() { return process_local<work_pause>(); }
  [[nodiscard]] bool is_in_force() const { return is_ordered || is_unknown; }

  std::atomic<bool> is_ordered{};
  /// The node has not applied the beginning of its log yet, which may order the pause.
  std::atomic<bool> is_unknown{};
};

}  // namespace bulwark::consensus
