// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

/// A cluster has one version, which selects the formats that its nodes may write. A new cluster starts at the
/// newest version, and an upgraded one moves there with `upgrade finalize`. This header is internal and is
/// not installed.
namespace bulwark::consensus {

class member_board;
class state_forms;

/// A node has this version until it has read the beginning of its log.
inline constexpr std::uint32_t unknown_cluster_version = 0;
/// Releases without cluster versions can still run a cluster of this version.
inline constexpr std::uint32_t first_cluster_version = 1;
inline constexpr std::uint32_t newest_cluster_version = 2;

/// Returns the version of this process's cluster, which never decreases. A process without a cluster node has
/// the newest.
[[nodiscard]] std::uint32_t cluster_version();

[[nodiscard]] inline bool is_upgrade_finalized() { return cluster_version() >= newest_cluster_version; }

/// Returns the text of the error for a feature that needs the newest version.
[[nodiscard]] inline std::string unfinalized_text(std::string_view feature) {
  return std::string{feature} +
         " is not available until the upgrade of bulwark is finalized; run `upgrade finalize`";
}

/// Makes cluster_version() follow the board for as long as the result exists.
[[nodiscard]] std::shared_ptr<const void> follow_cluster_version(std::shared_ptr<const member_board> board);

/// Makes a state of the library with the layouts `own` offer only `earlier` until the upgrade is finalized.
void hold_back_layouts(const state_forms& own, std::string_view earlier);

/// Returns what hold_back_layouts() has recorded, or an empty object.
[[nodiscard]] state_forms earlier_layouts_of(const state_forms& own);

}  // namespace bulwark::consensus
