// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "execution.hpp"

/// Keys that go without being asked to. Both are deterministic. @pre run.changes
namespace bulwark::kv {

/// At most so many, those first that have ended first.
void erase_ended(execution& run, std::size_t most);

/// Until a new key with so many bytes fits: keys that have ended, then those that the policy names. Bounded,
/// so it may take several calls after the bound was lowered.
void make_room(execution& run, std::uint64_t bytes);

}  // namespace bulwark::kv
