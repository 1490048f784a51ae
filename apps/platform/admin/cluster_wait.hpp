// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/cluster/directory.hpp"

namespace bulwark::cluster {

/// Waits until the running nodes reach each other and follow one leader, but only for about 3 s. A node is
/// ready before its peers try again to connect, and until they do, `status` finds the cluster unhealthy.
void await_connections(const cluster_directory& directory);

}  // namespace bulwark::cluster
