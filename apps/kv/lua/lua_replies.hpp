// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <lua.hpp>
#include <string_view>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/reply.hpp"

/// These functions convert between replies and Lua values as Redis does. They may raise Lua errors.
namespace bulwark::kv::lua {

/// Pushes one protocol-neutral reply. `version` is the protocol that the script has selected.
void push_reply(lua_State* state, wire_reader& reader, protocol version);

/// Pushes a table whose only field is `tag`.
void push_tagged(lua_State* state, const char* tag, std::string_view text);

/// Pops a value, and writes it as one reply; `reply` must not grow beyond `size_max`.
void pop_reply(lua_State* state, protocol version, std::size_t size_max, reply_builder& reply, int depth = 0);

}  // namespace bulwark::kv::lua
