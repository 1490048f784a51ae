// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>
#include <string_view>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/reply.hpp"

/// Between replies and values of Lua, as Redis converts them. Both may raise errors.
namespace bulwark::kv::lua {

/// Pushes one neutral reply. `spoken`: by the script.
void push_reply(lua_State* state, wire_reader& from, protocol spoken);

/// A table with that field alone.
void push_tagged(lua_State* state, const char* tag, std::string_view text);

/// Pops a value, and writes it as one reply; `reply` must not grow beyond `size_max`.
void pop_reply(lua_State* state, protocol spoken, std::size_t size_max, reply_builder& reply, int depth = 0);

}  // namespace bulwark::kv::lua
