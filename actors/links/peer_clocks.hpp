// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

/// Links feed cluster_time() through these thread-safe functions.
namespace bulwark {

/// An earlier release sends no time, which is passed as 0 and ignored.
void note_peer_clock(std::uint32_t peer, std::int64_t peer_unix_ms);

/// Sets or clears the node's warning about a clock that differs from the others.
void check_own_clock();

}  // namespace bulwark
