// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>

namespace bulwark::kv::lua {

/// Makes the global `cmsgpack`: `pack`, `unpack`, `unpack_one` and `unpack_limit` for MessagePack without its
/// extension types. They spend steps, and take memory from the box only.
void open_msgpack(lua_State* state);

}  // namespace bulwark::kv::lua
