// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "input.hpp"

/// These functions read past data that the store has no use for. They throw format_error.
namespace bulwark::kv::rdb {

void skip_lengths(input& in, std::uint64_t count);
/// Reads the ID with which the data of a module starts, and returns the name of its type.
[[nodiscard]] std::string read_module_type(input& in);
void skip_module_fields(input& in);
/// Modules of Redis can attach metadata to a key of any type.
void skip_key_metadata(input& in);
void skip_slot_migration(input& in);
void skip_array(input& in);
/// Skips the IDs by which a stream of Redis 8 recognizes a repeated `XADD IDMP`.
void skip_stream_producers(input& in);

}  // namespace bulwark::kv::rdb
