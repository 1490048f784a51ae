// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>

namespace bulwark::kv::lua {

/// Creates the global `cmsgpack` with `pack`, `unpack`, `unpack_one` and `unpack_limit`, for MessagePack
/// without extension types. The functions spend steps, and allocate only in the sandbox.
void open_msgpack(lua_State* state);

}  // namespace bulwark::kv::lua
