// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>

namespace bulwark::kv::lua {

/// Creates the global `struct` with `pack`, `unpack` and `size` for binary records. On every host, they use
/// the layout of a 64-bit little-endian machine. They spend steps.
void open_struct(lua_State* state);

}  // namespace bulwark::kv::lua
