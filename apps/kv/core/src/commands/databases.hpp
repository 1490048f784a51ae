// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "execution.hpp"

namespace bulwark::kv {

inline constexpr std::string_view same_objects = "ERR source and destination objects are the same";
inline constexpr std::string_view no_such_database = "ERR DB index is out of range";

/// Fails unless the database exists.
std::uint8_t database_in(const execution& run, std::int64_t number);

/// Gives a key of the selected database the value and the expiry time of another key. Collections share their
/// memory.
void copy_value(execution& run, const record& source, std::string_view key);

}  // namespace bulwark::kv
