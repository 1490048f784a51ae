// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstdint>

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::consensus {

/// Identifies the cluster of this process's node. A restored cluster is a new one.
struct own_cluster {
  [[nodiscard]] static own_cluster& of_process() { return process_local<own_cluster>(); }

  std::atomic<std::uint64_t> id_hash = 0;
};

}  // namespace bulwark::consensus
