// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/load/local_cluster.hpp"
#include "closed_loop.hpp"
#include "report.hpp"

namespace bulwark::bench {

/// Measures the CPU usage of idle nodes, with one value for each node and round.
figure measure_idle(const load::local_cluster& cluster, duration length, unsigned rounds);

/// Measures puts on a cluster of bulwark-sleepers, alternately with no worker and all workers blocked. Throws
/// std::runtime_error if the cluster becomes unhealthy, or a caller is not notified that its worker hangs.
std::vector<figure> measure_blocked(const load::local_cluster& cluster, const loop_options& puts,
                                    unsigned rounds);

}  // namespace bulwark::bench
