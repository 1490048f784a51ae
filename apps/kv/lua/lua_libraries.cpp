// SPDX-License-Identifier: BSD-3-Clause
#include "lua_libraries.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "lua_msgpack.hpp"
#include "lua_patterns.hpp"
#include "lua_sandbox.hpp"
#include "lua_struct.hpp"

extern "C" int luaopen_cjson(lua_State* state);
extern "C" int luaopen_bit(lua_State* state);

namespace bulwark::kv::lua {

namespace {

constexpr int json_depth_max = 1000;

double number_or(lua_State* state, int index, double fallback) {
  const auto number = lua_isnumber(state, index) ? lua_tonumber(state, index) : fallback;
  // Lua would convert the number to an int, which is undefined out of range.
  if (!(std::abs(number) < 0x1p31)) luaL_argerror(state, index, "out of range");
  return number;
}

double length_of_first(lua_State* state) {
  return lua_istable(state, 1) ? static_cast<double>(lua_objlen(state, 1)) : 0;
}

/// Returns the steps that a call of a library function is about to take.
using cost_function = double (*)(lua_State*);

double cost_of_range(lua_State* state) {
  return number_or(state, 3, length_of_first(state)) - number_or(state, 2, 1);
}

template <int Arguments>
double cost_of_shifting(lua_State* state) {
  return lua_gettop(state) < Arguments ? 0 : (length_of_first(state) - number_or(state, 2, 1)) / 2;
}

double cost_of_repeating(lua_State* state) {
  return number_or(state, 2, 0) * (1 + static_cast<double>(text_at(state, 1).size())) / 16;
}

/// Charges for all arguments that are strings.
double cost_of_reading(lua_State* state) {
  std::size_t bytes = 0;
  for (int at = lua_gettop(state); at > 0; --at)
    bytes += lua_type(state, at) == LUA_TSTRING ? lua_objlen(state, at) : 0;
  return static_cast<double>(bytes) / 16;
}

double cost_of_parsing(lua_State* state) { return 4 * cost_of_reading(state); }

double cost_of_length(lua_State* state) {
  spend_if_number(state, 1);
  return 0;
}

double cost_of_copying(lua_State* state) { return cost_of_length(state) + cost_of_reading(state); }

/// The further the magnitude of a number is from 1, the longer it takes to print or divide.
double cost_of_magnitudes(lua_State* state) {
  int bits = 0;
  for (int at = lua_gettop(state); at > 0; --at)
    if (const auto number = lua_tonumber(state, at);
        std::isnormal(number) || std::fpclassify(number) == FP_SUBNORMAL)
      bits += std::abs(std::ilogb(number));
  return bits / 4.0;
}

double cost_of_formatting(lua_State* state) {
  for (int at = lua_gettop(state); at > 0; --at)
    if (lua_isnumber(state, at)) spend(state, steps_by_number);
  return cost_of_reading(state) + cost_of_magnitudes(state);
}

double cost_of_joining(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  const auto last = static_cast<int>(number_or(state, 4, length_of_first(state)));
  for (std::int64_t at = static_cast<int>(number_or(state, 3, 1)); at <= last; ++at) {
    lua_rawgeti(state, 1, static_cast<int>(at));
    spend(state, 1);
    spend_if_number(state, -1);
    lua_pop(state, 1);
  }
  return 0;
}

double cost_of_walking(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  for (lua_pushnil(state); lua_next(state, 1) != 0; lua_pop(state, 1)) spend(state, 2);
  return 0;
}

/// Pops the top value and charges for encoding it. A table that is referenced twice is encoded twice.
void spend_for_json(lua_State* state, int depth) {
  spend(state,
        8 + (lua_type(state, -1) == LUA_TSTRING ? static_cast<std::int64_t>(lua_objlen(state, -1) / 4) : 0));
  if (depth > json_depth_max) luaL_error(state, "Cannot serialise, excessive nesting (%d)", depth);
  if (lua_istable(state, -1)) {
    luaL_checkstack(state, 4, "excessive nesting");
    for (lua_pushnil(state); lua_next(state, -2) != 0;) {
      spend_for_json(state, depth + 1);
      if (lua_type(state, -1) == LUA_TSTRING)
        spend(state, static_cast<std::int64_t>(lua_objlen(state, -1) / 4));
    }
  }
  lua_pop(state, 1);
}

double cost_of_json(lua_State* state) {
  if (lua_gettop(state) > 0) {
    lua_pushvalue(state, 1);
    spend_for_json(state, 1);
  }
  return 0;
}

double cost_of_bytes(lua_State* state) {
  const auto size = static_cast<double>(text_at(state, 1).size());
  const auto position = [&](double index) {
    return std::clamp(index < 0 ? index + size + 1 : index, 0.0, size);
  };
  const auto first = number_or(state, 2, 1);
  return position(number_or(state, 3, first)) - position(first);
}

double cost_of_cutting(lua_State* state) {
  const auto size = static_cast<double>(text_at(state, 1).size());
  const auto position = [&](double index) {
    return std::clamp(index < 0 ? index + size + 1 : index, 0.0, size);
  };
  return (position(luaL_optnumber(state, 3, -1)) - position(luaL_optnumber(state, 2, 1))) / 256;
}

double cost_of_digits(lua_State* state) { return 0 * number_or(state, 2, 8); }

template <cost_function Cost>
int charged(lua_State* state) {
  refill_steps(state);
  const auto cost = Cost(state);
  spend(state, cost > 0 ? static_cast<std::int64_t>(std::min<double>(cost, steps_max + 1)) : 0);
  lua_pushvalue(state, lua_upvalueindex(1));
  // A function without upvalues is called directly, so that its errors carry its name.
  const bool is_closure = lua_getupvalue(state, -1, 1) != nullptr;
  lua_pop(state, is_closure ? 1 : 0);
  if (const auto plain = lua_tocfunction(state, -1); !is_closure) {
    lua_pop(state, 1);
    return plain(state);
  }
  lua_insert(state, 1);
  lua_call(state, lua_gettop(state) - 1, LUA_MULTRET);
  return lua_gettop(state);
}

void charge(lua_State* state, const char* library, std::initializer_list<const char*> names,
            lua_CFunction wrapper) {
  lua_getglobal(state, library);
  for (const auto* name : names) {
    lua_getfield(state, -1, name);
    lua_pushcclosure(state, wrapper, 1);
    lua_setfield(state, -2, name);
  }
  lua_pop(state, 1);
}

/// Implements `tostring` without the address bits that differ between replicas.
int to_text(lua_State* state) {
  luaL_checkany(state, 1);
  if (luaL_callmeta(state, 1, "__tostring")) return 1;
  if (lua_isstring(state, 1)) {
    push_text(state, text_at(state, 1));
    return 1;
  }
  if (lua_isnil(state, 1)) {
    lua_pushstring(state, "nil");
    return 1;
  }
  if (lua_isboolean(state, 1)) {
    lua_pushstring(state, lua_toboolean(state, 1) ? "true" : "false");
    return 1;
  }
  const auto low_bits = reinterpret_cast<std::uintptr_t>(lua_topointer(state, 1)) & 0x7fff'ffff;
  lua_pushfstring(state, "%s: %d", luaL_typename(state, 1), static_cast<int>(low_bits));
  return 1;
}

int load_text(lua_State* state) {
  if (compile(state, text_at(state, 1), "=(loadstring)")) return 1;
  lua_pushnil(state);
  lua_insert(state, -2);
  return 2;
}

/// The prelude starts with the real globals, and returns the table that scripts see. Even its local names are
/// part of the sandbox's memory image, which must be the same on all replicas.
constexpr const char* prelude = R"lua(
local all = _G
local error, setmetatable, rawset, type, tostring = error, setmetatable, rawset, type, tostring
local sort, raw_pcall, floor, select = table.sort, pcall, math.floor, select
local sealed = {}
local function refuse() error('Attempt to modify a readonly table', 3) end
local hidden = setmetatable({}, {__newindex = function() refuse() end, __metatable = false})
local function seal(index)
  local shown = setmetatable({}, {__index = index, __newindex = function() refuse() end, __metatable = hidden})
  sealed[shown] = true
  return shown
end
local function guarded(change)
  return function(target, ...)
    if sealed[target] then refuse() end
    return change(target, ...)
  end
end

for _, name in ipairs{'coroutine', 'dofile', 'gcinfo', 'getfenv', 'load', 'loadfile', 'newproxy', 'print', 'setfenv'} do all[name] = nil end
string.gfind, table.foreach, table.foreachi = nil
cjson.encode_keep_buffer(false)
cjson.new, cjson.encode_sparse_array = nil
function cjson.encode_keep_buffer() return false end
function collectgarbage() return 0 end
all.setmetatable, all.rawset = guarded(setmetatable), guarded(rawset)

-- So that the comparisons are counted.
local function less(a, b) return a < b end
function table.sort(list, before) return sort(list, before and function(a, b) return before(a, b) end or less) end

local function with_text(has_succeeded, ...)
  local first = ...
  if not has_succeeded and type(first) == 'table' and type(first.err) == 'string' then return false, first.err end
  return has_succeeded, ...
end
function pcall(...) return with_text(raw_pcall(...)) end

-- Lua's own calls the handler where the error is raised. If that is the hook, nothing counts its steps.
local function handled(handler, has_succeeded, ...)
  if has_succeeded then return true, ... end
  return false, (select(2, raw_pcall(handler, (...))))
end
function xpcall(action, handler) return handled(handler, raw_pcall(action)) end

local draw = redis.draw
math.randomseed, redis.draw, redis.seed = redis.seed
function math.random(...)
  local count, low, high = select('#', ...), ...
  if count == 0 then return draw() end
  if count == 1 then low, high = 1, low end
  if low + 0 > high + 0 then error("bad argument to 'random' (interval is empty)", 2) end
  return floor(draw() * (floor(high) - floor(low) + 1)) + floor(low)
end

redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING = 0, 1, 2, 3
redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = '7.0.0', 0x070000
function redis.log() end
function redis.replicate_commands() return true end
function redis.set_repl(how)
  if how ~= 3 then error('Invalid replication flags: all that a script writes is replicated', 2) end
end
function redis.status_reply(text) return {ok = text} end

for _, name in ipairs{'redis', 'cjson', 'cmsgpack', 'struct', 'bit'} do all[name] = seal(all[name]) end
all._G = seal(setmetatable(all, {__index = function(_, name)
  error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
end}))
return all._G
)lua";

}  // namespace

void open_libraries(lua_State* state, const luaL_Reg* redis_functions) {
  for (const auto open : {luaopen_base, luaopen_table, luaopen_math, luaopen_bit}) {
    lua_pushcfunction(state, open);
    lua_call(state, 0, 0);
  }
  lua_pushcfunction(state, luaopen_string);
  lua_call(state, 0, 1);
  add_pattern_functions(state);
  lua_pushcfunction(state, luaopen_cjson);
  lua_call(state, 0, 1);
  lua_setglobal(state, "cjson");
  open_msgpack(state);
  open_struct(state);
  luaL_register(state, "redis", redis_functions);
  lua_register(state, "tostring", to_text);
  lua_register(state, "loadstring", load_text);
  charge(state, "_G", {"unpack"}, charged<cost_of_range>);
  charge(state, "_G", {"tonumber"}, charged<cost_of_parsing>);
  charge(state, "table", {"concat"}, charged<cost_of_joining>);
  charge(state, "table", {"insert"}, charged<cost_of_shifting<3>>);
  charge(state, "table", {"remove"}, charged<cost_of_shifting<2>>);
  charge(state, "table", {"maxn"}, charged<cost_of_walking>);
  charge(state, "string", {"byte"}, charged<cost_of_bytes>);
  charge(state, "string", {"sub"}, charged<cost_of_cutting>);
  charge(state, "string", {"rep"}, charged<cost_of_repeating>);
  charge(state, "string", {"len"}, charged<cost_of_length>);
  charge(state, "string", {"lower", "upper", "reverse"}, charged<cost_of_copying>);
  charge(state, "string", {"format"}, charged<cost_of_formatting>);
  charge(state, "math", {"fmod", "mod"}, charged<cost_of_magnitudes>);
  charge(state, "cjson", {"encode"}, charged<cost_of_json>);
  charge(state, "cjson", {"decode"}, charged<cost_of_parsing>);
  charge(state, "bit", {"tohex"}, charged<cost_of_digits>);
  lua_pushvalue(state, LUA_GLOBALSINDEX);
  lua_setfield(state, LUA_REGISTRYINDEX, "globals");
  if (luaL_loadbuffer(state, prelude, std::strlen(prelude), "=library") != 0) lua_error(state);
  lua_call(state, 0, 1);
  lua_replace(state, LUA_GLOBALSINDEX);
}

}  // namespace bulwark::kv::lua
