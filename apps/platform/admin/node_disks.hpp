// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/cluster/cluster_config.hpp"
#include "bulwark/cluster/directory.hpp"

/// The launcher knows that every node has had a data directory since the cluster's first start. If all of
/// them are lost, only the launcher can tell the cluster from a new one.
namespace bulwark::cluster {

/// Creates the data directories of all nodes. Call it before the cluster's configuration is saved. Errors:
/// throws failure (unhealthy).
void make_node_data(const cluster_directory& directory, const cluster_config& config);

/// Call this before each start of a node. If the node's directory is missing, it records that data was lost,
/// so that the node does not vote as if it were new. The node itself reports other problems with the
/// directory.
void note_lost_data(const cluster_directory& directory, const cluster_config& config, const node_entry& node);

}  // namespace bulwark::cluster
