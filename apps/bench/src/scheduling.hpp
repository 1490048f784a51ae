// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/load/local_cluster.hpp"
#include "closed_loop.hpp"
#include "report.hpp"

namespace bulwark::bench {

/// The share of a processor that each node takes while nobody asks it anything; a value for each node and
/// round.
figure measure_idle(const load::local_cluster& cluster, duration length, unsigned rounds);

/// Puts while all workers of a cluster of bulwark-sleepers block, in turn with puts while none does. Throws
/// std::runtime_error if the cluster is not healthy meanwhile, or a caller is not told that its worker hangs.
std::vector<figure> measure_blocked(const load::local_cluster& cluster, const loop_options& puts,
                                    unsigned rounds);

}  // namespace bulwark::bench
