// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <memory>

#include "bulwark/actors/later.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/consensus/member_board.hpp"
#include "bulwark/supervision/services.hpp"

/// A node's part in moving its cluster to the newest version; see cluster_version.hpp.
namespace bulwark::consensus {

/// Gives the board the version that the data directory has recorded. From then on, each new version is
/// recorded there before it takes effect, and `status` shows whether the upgrade is still to be finalized.
void record_cluster_version(member_board& board, const std::filesystem::path& data);

/// Lets other nodes ask for the newest version that this node supports.
void offer_newest_version(const services& names, caf::actor_system& system);

/// Moves the cluster to the newest version. It fails, and names a node, unless all nodes are up and support
/// that version.
later<done> finalize_upgrade(const services& names, const std::shared_ptr<const member_board>& board,
                             const std::shared_ptr<const peer_directory>& peers, const caf::actor& replica);

}  // namespace bulwark::consensus
