// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "execution.hpp"

/// Keys that go without being asked to. All is deterministic. @pre run.changes
namespace bulwark::kv {

/// At most so many, those first that have ended first.
void erase_ended(execution& run, std::size_t most);

/// Until a new key with so many bytes fits: keys that have ended, then those that the policy names. Bounded,
/// so it may take several calls after the bound was lowered.
void make_room(execution& run, std::uint64_t bytes);

/// Counts the work of writing so many bytes that did not come as arguments against a script that asks for it.
void count_bytes_made(execution& run, std::size_t bytes);

/// The same for bytes that take more memory. False if they are many and memory is used up: a transaction or a
/// script is admitted by the size of its words, and must not pass the bound by more than one value.
[[nodiscard]] bool admits_bytes_made(execution& run, std::size_t bytes);

}  // namespace bulwark::kv
