// SPDX-License-Identifier: BSD-3-Clause
#pragma once

namespace bulwark {

// Bits that CAF leaves free in the flags of an actor: scheduler and clock read them without a downcast.

/// It runs in the lane of the system.
inline constexpr int is_system_actor_flag = 0x10000;
/// It has given a node_clock a timeout.
inline constexpr int has_set_timeouts_flag = 0x20000;

}  // namespace bulwark
