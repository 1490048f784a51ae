// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

/// Links feed cluster_time() through these thread-safe functions.
namespace bulwark {

/// Returns what a link sends: the time of day in Unix milliseconds, with bit 62 set if most nodes confirm it.
[[nodiscard]] std::int64_t own_clock_reading();

/// An earlier release sends no reading, which is passed as 0 and ignored.
void note_peer_clock(std::uint32_t peer, std::int64_t reading);

/// Sets or clears the node's warning about a clock that differs from the others.
void check_own_clock();

}  // namespace bulwark
