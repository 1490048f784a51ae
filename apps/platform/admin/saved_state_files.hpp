// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "bulwark/cluster/cluster_config.hpp"
#include "bulwark/cluster/directory.hpp"
#include "bulwark/consensus/core/snapshot.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"
#include "store_support.hpp"

namespace bulwark::cluster {

/// What is known of a saved state that is whole.
struct saved_facts {
  consensus::snapshot_id id;
  std::optional<std::size_t> keys;  ///< A program without the store counts no keys.
};

/// Reads all of a saved state, and looks whether `store` can restore it. Errors: throws failure
/// (unhealthy) that says what is wrong.
saved_facts verify_saved(const store_support& store, const std::string& file);

/// Gives every node of a cluster that never ran the same state to begin with, durably. What an earlier
/// attempt for this cluster left is replaced. Errors: throws failure (unhealthy). @pre verify_saved()
/// With `partitions`, each node gets only its own. Their `nodes` and `self` are taken from `config`.
void begin_with(const std::string& file, const cluster_directory& directory, const cluster_config& config,
                std::optional<consensus::restored_partitions> partitions = {});
/// The same for one node, whose data is `directory`.
void begin_with(const std::string& file, const std::filesystem::path& directory, const std::string& cluster,
                std::uint32_t node, const std::optional<consensus::restored_partitions>& partitions = {});

}  // namespace bulwark::cluster
