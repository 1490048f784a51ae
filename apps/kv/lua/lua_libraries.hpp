// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>

namespace bulwark::kv::lua {

/// Makes the globals of scripts: of Lua's libraries, `cjson` and `bit` what is the same everywhere and ends,
/// `cmsgpack`, `struct` and `redis`. Scripts cannot add to them; the registry has them as "globals".
void open_libraries(lua_State* state, const luaL_Reg* of_redis);

}  // namespace bulwark::kv::lua
