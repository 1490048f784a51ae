// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>

namespace bulwark::kv::lua {

/// Creates the globals of scripts: `cmsgpack`, `struct`, `redis`, and the functions of Lua's libraries,
/// `cjson` and `bit` that are deterministic and terminate. Scripts cannot add globals. The registry holds the
/// table as "globals".
void open_libraries(lua_State* state, const luaL_Reg* redis_functions);

}  // namespace bulwark::kv::lua
