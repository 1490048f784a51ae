// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/cluster/cluster_config.hpp"
#include "bulwark/cluster/directory.hpp"

/// What whoever starts the nodes of a cluster knows of their data: from its first start on, each node has a
/// directory. If all of them are gone, nobody else could tell the cluster from a new one.
namespace bulwark::cluster {

/// Makes the directories of all nodes. To be done before the cluster is noted as one that exists. Errors:
/// throws failure (unhealthy) that says what is wrong.
void make_node_data(const cluster_directory& directory, const cluster_config& config);

/// To be done before each start of a node: one whose directory is gone is told that it had data, so that it
/// does not vote as if it were new. What else is wrong with the directory the node says itself.
void note_lost_data(const cluster_directory& directory, const cluster_config& config, const node_entry& node);

}  // namespace bulwark::cluster
