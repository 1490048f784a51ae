// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>

namespace bulwark::kv::lua {

/// Makes the global `struct`: `pack`, `unpack` and `size` of binary records. On every machine they are those
/// of a little-endian one with 64 bits. They spend steps.
void open_struct(lua_State* state);

}  // namespace bulwark::kv::lua
