// SPDX-License-Identifier: BSD-3-Clause
#include "lua_replies.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <limits>

#include "lua_sandbox.hpp"

namespace bulwark::kv::lua {

namespace {

constexpr int reply_depth_max = 128;

void wrap(lua_State* state, const char* tag) {
  lua_createtable(state, 0, 1);
  lua_insert(state, -2);
  lua_setfield(state, -2, tag);
}

void push_real(lua_State* state, std::string_view digits, protocol version) {
  if (version == protocol::resp2) return push_text(state, digits);
  double number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  lua_pushnumber(state, number);
  wrap(state, "double");
}

void push_aggregate(lua_State* state, char tag, wire_reader& reader, protocol version) {
  const auto count = static_cast<int>(reader.take<std::uint32_t>());
  const bool is_keyed = tag != '*' && version == protocol::resp3;
  lua_newtable(state);
  for (int at = 1; at <= (tag == '%' && !is_keyed ? 2 * count : count); ++at) {
    if (is_keyed) {
      push_reply(state, reader, version);
    } else {
      lua_pushinteger(state, at);
    }
    if (is_keyed && tag == '~') {
      lua_pushboolean(state, 1);
    } else {
      push_reply(state, reader, version);
    }
    lua_rawset(state, -3);
  }
  if (is_keyed) wrap(state, tag == '%' ? "map" : "set");
}

/// If the field has that type, leaves it on top of the stack and returns true.
bool has_field(lua_State* state, const char* name, int type) {
  lua_pushstring(state, name);
  lua_rawget(state, -2);
  if (lua_type(state, -1) == type) return true;
  lua_pop(state, 1);
  return false;
}

/// The table is on top of the stack, and stays there.
void write_keyed(lua_State* state, bool is_map, protocol version, std::size_t size_max, reply_builder& reply,
                 int depth) {
  std::size_t count = 0;
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) ++count;
  if (is_map) {
    reply.map(count);
  } else {
    reply.set(count);
  }
  for (lua_pushnil(state); lua_next(state, -2) != 0;) {
    lua_pushvalue(state, -2);
    pop_reply(state, version, size_max, reply, depth + 1);
    if (is_map) {
      pop_reply(state, version, size_max, reply, depth + 1);
    } else {
      lua_pop(state, 1);
    }
  }
}

void write_real(double number, reply_builder& reply) {
  std::array<char, 32> digits;
  const auto* end =
      std::to_chars(digits.data(), digits.data() + digits.size(), number, std::chars_format::general, 17).ptr;
  reply.real(std::isnan(number) ? "nan" : std::string_view{digits.data(), end});
}

void write_table(lua_State* state, protocol version, std::size_t size_max, reply_builder& reply, int depth) {
  const int table = lua_gettop(state);
  if (has_field(state, "err", LUA_TSTRING)) {
    reply.error(text_at(state, -1));
  } else if (has_field(state, "ok", LUA_TSTRING)) {
    reply.status(text_at(state, -1));
  } else if (has_field(state, "double", LUA_TNUMBER)) {
    write_real(lua_tonumber(state, -1), reply);
  } else if (has_field(state, "big_number", LUA_TSTRING)) {
    reply.big_number(text_at(state, -1));
  } else if (const bool is_map = has_field(state, "map", LUA_TTABLE);
             is_map || has_field(state, "set", LUA_TTABLE)) {
    write_keyed(state, is_map, version, size_max, reply, depth);
  } else {
    int count = 0;
    lua_rawgeti(state, table, 1);
    while (!lua_isnil(state, -1)) {
      ++count;
      lua_pop(state, 1);
      lua_rawgeti(state, table, count + 1);
    }
    reply.array(static_cast<std::size_t>(count));
    for (int at = 1; at <= count; ++at) {
      lua_rawgeti(state, table, at);
      pop_reply(state, version, size_max, reply, depth + 1);
    }
  }
  lua_settop(state, table);
}

}  // namespace

void push_tagged(lua_State* state, const char* tag, std::string_view text) {
  push_text(state, text);
  wrap(state, tag);
}

void push_reply(lua_State* state, wire_reader& reader, protocol version) {
  luaL_checkstack(state, 4, "the reply is nested too deeply");
  switch (const auto tag = static_cast<char>(reader.take<std::uint8_t>())) {
    case '+': return push_tagged(state, "ok", reader.take<std::string_view>());
    case '-': return push_tagged(state, "err", reader.take<std::string_view>());
    case ':':
      return lua_pushnumber(state,
                            static_cast<lua_Number>(static_cast<std::int64_t>(reader.take<std::uint64_t>())));
    case '$': return push_text(state, reader.take<std::string_view>());
    case ',': return push_real(state, reader.take<std::string_view>(), version);
    case '*':
    case '~':
    case '%': return push_aggregate(state, tag, reader, version);
    default:
      if (version == protocol::resp3) return lua_pushnil(state);
      return lua_pushboolean(state, 0);
  }
}

void pop_reply(lua_State* state, protocol version, std::size_t size_max, reply_builder& reply, int depth) {
  spend(state, 1);
  if (depth > reply_depth_max || lua_checkstack(state, 5) == 0) {
    reply.error("ERR reached lua stack limit");
  } else if (lua_type(state, -1) == LUA_TSTRING) {
    reply.bulk(text_at(state, -1));
  } else if (lua_type(state, -1) == LUA_TNUMBER) {
    const auto number = lua_tonumber(state, -1);
    reply.integer(std::abs(number) < 0x1p63 ? static_cast<std::int64_t>(number)
                                            : std::numeric_limits<std::int64_t>::min());
  } else if (lua_isboolean(state, -1) && version == protocol::resp3) {
    reply.boolean(lua_toboolean(state, -1) != 0);
  } else if (lua_istable(state, -1)) {
    write_table(state, version, size_max, reply, depth);
  } else if (lua_isboolean(state, -1) && lua_toboolean(state, -1)) {
    reply.integer(1);
  } else {
    reply.null();
  }
  lua_pop(state, 1);
  if (reply.size() > size_max) luaL_error(state, "the script has run, but its reply is too long");
}

}  // namespace bulwark::kv::lua
