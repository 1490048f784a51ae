// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>

/// Real and simulated nodes use these times when they stop gracefully.
namespace bulwark::node {

/// The application keeps running for this long after other nodes have taken over, for callers in this
/// process.
inline constexpr std::chrono::seconds hand_over_grace{1};
/// The application has this long to stop before the node leaves its group.
inline constexpr std::chrono::seconds app_stop_timeout{2};
/// A node waits this long for the group to record that it leaves. When all nodes stop, the last ones time
/// out.
inline constexpr std::chrono::milliseconds leave_timeout{300};
/// The whole tree has this long to stop. Actors that are still running then are abandoned.
inline constexpr std::uint32_t tree_stop_timeout_ms = 4000;

}  // namespace bulwark::node
