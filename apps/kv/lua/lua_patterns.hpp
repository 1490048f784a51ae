// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>

namespace bulwark::kv::lua {

/// Adds `find`, `match`, `gmatch` and `gsub` to the table on top of the stack. Lua's own versions can take
/// exponential time and overflow the stack without calling a hook. These versions spend steps.
void add_pattern_functions(lua_State* state);

}  // namespace bulwark::kv::lua
