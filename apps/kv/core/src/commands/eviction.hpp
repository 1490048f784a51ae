// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "execution.hpp"

/// These functions remove expired and evicted keys. They are deterministic.
/// @pre run.changes
namespace bulwark::kv {

/// Erases at most `limit` expired keys, in the order of their deadlines.
void erase_expired(execution& run, std::size_t limit);

/// Erases keys until a new key of this size fits: first expired keys, then those that the eviction policy
/// selects. The work is bounded, so several calls may be needed after the memory limit was lowered.
void make_room(execution& run, std::uint64_t bytes);
/// Makes the room that a command may need.
void make_room_for(execution& run, const command_spec& spec, arguments_view arguments);

/// Charges the calling script for writing bytes that were not passed as arguments.
void charge_generated_bytes(execution& run, std::size_t bytes);

/// Charges likewise for bytes that take additional memory. Returns false if they are many and memory is full.
/// A transaction or script is admitted by the size of its arguments, and must not exceed the limit by more
/// than one value. Fails if the bytes, less those that they replace, exceed the command's budget.
[[nodiscard]] bool admits_generated_bytes(execution& run, std::size_t bytes, std::size_t replaced_bytes = 0);

}  // namespace bulwark::kv
