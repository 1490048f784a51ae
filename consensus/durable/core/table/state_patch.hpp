// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace bulwark::consensus::keys {

// A patch has the new size of a state (u32), and then the ranges that differ, each with its offset (u32). So
// a change to a field, or an addition near the end, writes little to the log.

/// Returns an empty string if a patch would save little.
[[nodiscard]] std::string make_patch(std::string_view before, std::string_view after);
/// Returns 0 for an empty string.
[[nodiscard]] std::size_t size_after_patch(std::string_view patch);
/// Returns a patch whose result is that of `patch`, followed by `tail`.
[[nodiscard]] std::string extend_patch(std::string patch, std::string_view tail);
void apply_patch(std::string& state, std::string_view patch);

}  // namespace bulwark::consensus::keys
