// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>

namespace bulwark::kv::lua {

/// Puts `find`, `match`, `gmatch` and `gsub` into the table on top. Lua's own can take exponential time, and
/// the whole stack, where no hook sees it; these spend steps.
void add_pattern_functions(lua_State* state);

}  // namespace bulwark::kv::lua
