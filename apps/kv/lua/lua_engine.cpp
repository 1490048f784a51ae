// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/lua_engine.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <chrono>
#include <cstring>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/random.hpp"
#include "lua_libraries.hpp"
#include "lua_replies.hpp"
#include "lua_sandbox.hpp"
#include "lua_work_meter.hpp"
#include "src/digests.hpp"

namespace bulwark::kv::lua {

namespace {

constexpr std::int64_t steps_by_call = 60;
constexpr std::int64_t steps_by_key = 10;
constexpr std::size_t functions_max = 256;
constexpr std::size_t error_bytes_max = 4096;

/// One use of the box. It holds all that has a destructor for the functions that Lua calls.
struct job {
  script_run what;
  script_host* host = nullptr;  ///< null: the code is only to be looked at
  reply_builder* reply = nullptr;
  bool is_loading = true;  ///< a library registers its functions
  bool has_compiled = false;
  int line = 0;  ///< of an error
  protocol spoken = protocol::resp2;
  random_stream dice{what.seed};
  std::vector<function_entry> functions{};
  std::vector<std::string_view> words{};
  std::string scratch{};

  [[nodiscard]] const char* source() const { return what.is_function ? "@user_function" : "@user_script"; }
};

job& job_of(lua_State* state) {
  lua_getfield(state, LUA_REGISTRYINDEX, "job");
  auto* its = static_cast<job*>(lua_touserdata(state, -1));
  lua_pop(state, 1);
  return *its;
}

int raise(lua_State* state, std::string_view error) {
  push_tagged(state, "err", error);
  return lua_error(state);
}

/// Takes the arguments as the words of a command. What is wrong with them; empty if nothing.
std::string_view read_words(lua_State* state, job& its) {
  if (its.is_loading) return "ERR commands cannot be called while a library is loaded";
  if (lua_gettop(state) == 0) return "ERR Please specify at least one argument for this redis lib call";
  its.words.clear();
  for (int at = 1; at <= lua_gettop(state); ++at) {
    if (!lua_isstring(state, at)) return "ERR Lua redis lib command arguments must be strings or integers";
    if (lua_type(state, at) == LUA_TNUMBER) {  // Lua's own text has 14 digits only
      std::array<char, 32> digits;
      push_text(state, {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(),
                                                     lua_tonumber(state, at), std::chars_format::general, 17)
                                           .ptr});
      lua_replace(state, at);
    }
    spend(state, std::ssize(its.words.emplace_back(text_at(state, at))) / 4);
  }
  return {};
}

template <bool Raises>
int call_command(lua_State* state) {
  auto& its = job_of(state);
  spend(state, steps_by_call);
  its.scratch.clear();
  reply_builder reply{its.scratch};
  if (const auto fault = read_words(state, its); !fault.empty())
    reply.error(fault);
  else
    spend(state, steps_by_key * static_cast<std::int64_t>(its.host->call(its.words, reply)));
  spend(state, std::ssize(its.scratch) / 64);
  lua_settop(state, 0);
  wire_reader in{its.scratch};
  push_reply(state, in, its.spoken);
  return Raises && its.scratch.starts_with('-') ? lua_error(state) : 1;
}

int may_call(lua_State* state) {
  auto& its = job_of(state);
  spend(state, steps_by_call);
  if (const auto fault = read_words(state, its); !fault.empty()) return raise(state, fault);
  const auto may = its.host->permits(its.words);
  if (!may) return raise(state, "ERR Invalid command passed to redis.acl_check_cmd()");
  lua_pushboolean(state, *may ? 1 : 0);
  return 1;
}

int error_reply(lua_State* state) {
  if (lua_gettop(state) != 1 || lua_type(state, 1) != LUA_TSTRING)
    return push_tagged(state, "err", "ERR wrong number or type of arguments"), 1;
  auto text = text_at(state, 1);
  if (text.starts_with('-')) text.remove_prefix(1);
  auto& whole = job_of(state).scratch = text.find(' ') == std::string_view::npos ? "ERR " : "";
  push_tagged(state, "err", whole.append(text));
  return 1;
}

int sha1_in_digits(lua_State* state) {
  if (lua_gettop(state) != 1) return raise(state, "ERR wrong number of arguments");
  const auto text = text_at(state, 1);
  spend(state, steps_by_call + std::ssize(text) / 8);
  auto& digits = job_of(state).scratch;
  digits = sha1_of(text);
  push_text(state, digits);
  return 1;
}

int set_protocol(lua_State* state) {
  const auto version = lua_tonumber(state, 1);
  if (version != 2 && version != 3) return raise(state, "ERR RESP version must be 2 or 3.");
  job_of(state).spoken = version == 3 ? protocol::resp3 : protocol::resp2;
  return 0;
}

int draw(lua_State* state) { return lua_pushnumber(state, job_of(state).dice.next01()), 1; }

int seed(lua_State* state) {
  const auto given = luaL_checknumber(state, 1);
  job_of(state).dice = random_stream{std::bit_cast<std::uint64_t>(given)};
  return 0;
}

/// (name, callback), or a table with function_name, callback and flags.
int register_function(lua_State* state) {
  auto& its = job_of(state);
  if (!its.what.is_function || !its.is_loading)
    return raise(state, "ERR redis.register_function can only be called on FUNCTION LOAD command");
  if (lua_istable(state, 1)) {
    lua_settop(state, 1);
    for (const auto* field : {"function_name", "callback", "flags"}) lua_getfield(state, 1, field);
    lua_remove(state, 1);
  }
  const auto name = text_at(state, 1);
  luaL_checktype(state, 2, LUA_TFUNCTION);
  const auto is_same = [&](const function_entry& one) { return equal_ignoring_case(one.name, name); };
  if (std::ranges::any_of(its.functions, is_same))
    return raise(state, "ERR Function already exists in the library");
  if (its.functions.size() == functions_max || name.size() > 128)
    return raise(state, "ERR a library has at most 256 functions, with names of 128 bytes");
  its.functions.emplace_back().name = name;
  for (int at = 1; lua_istable(state, 3) && (lua_rawgeti(state, 3, at), !lua_isnil(state, -1));
       ++at, lua_pop(state, 1))
    if (!its.functions.back().take_flag(text_at(state, -1))) return raise(state, "ERR unknown flag given");
  if (name == its.what.name) lua_pushvalue(state, 2), lua_setfield(state, LUA_REGISTRYINDEX, "wanted");
  return 0;
}

int furnish(lua_State* state) {
  static constexpr auto of_redis = std::to_array<luaL_Reg>({{"call", call_command<true>},
                                                            {"pcall", call_command<false>},
                                                            {"acl_check_cmd", may_call},
                                                            {"error_reply", error_reply},
                                                            {"sha1hex", sha1_in_digits},
                                                            {"setresp", set_protocol},
                                                            {"register_function", register_function},
                                                            {"draw", draw},
                                                            {"seed", seed},
                                                            {}});
  open_libraries(state, of_redis.data());
  return 0;
}

void push_list(lua_State* state, arguments_view all) {
  lua_createtable(state, static_cast<int>(all.size()), 0);
  int at = 0;
  for (const auto one : all) push_text(state, one), lua_rawseti(state, -2, ++at);
}

int note_line(lua_State* state) {
  auto& its = job_of(state);
  lua_Debug frame;
  for (int level = 1; its.line == 0 && level < 8 && lua_getstack(state, level, &frame) != 0; ++level)
    if (lua_getinfo(state, "Sl", &frame) != 0 && std::strcmp(frame.source, its.source()) == 0)
      its.line = frame.currentline;
  return 1;
}

void call_noting_line(lua_State* state, int arguments) {
  if (lua_pcall(state, arguments, 1, 1) == 0) return;
  if (lua_istable(state, -1))
    lua_pushliteral(state, "err"), lua_rawget(state, -2);
  else if (lua_isstring(state, -1))
    lua_pushliteral(state, "ERR "), lua_insert(state, -2), lua_concat(state, 2);
  if (!lua_isstring(state, -1)) lua_pushliteral(state, "ERR unknown error");
  lua_error(state);
}

int do_job(lua_State* state) {
  lua_setfield(state, LUA_REGISTRYINDEX, "job");
  auto& its = job_of(state);
  const auto& what = its.what;
  lua_pushcfunction(state, note_line);
  // The heading is no Lua, but counts as a line.
  const auto code =
      what.code.substr(what.code.starts_with("#!") ? std::min(what.code.find('\n'), what.code.size()) : 0);
  if (!compile(state, code, its.source())) return lua_error(state);
  its.has_compiled = true;
  if (what.is_function) call_noting_line(state, 0);
  if (!its.host) return 0;
  its.is_loading = false;
  lua_getfield(state, LUA_REGISTRYINDEX, what.is_function ? "wanted" : "globals");
  push_list(state, what.keys);
  push_list(state, what.arguments);
  if (!what.is_function) lua_setfield(state, -3, "ARGV"), lua_setfield(state, -2, "KEYS"), lua_pop(state, 1);
  call_noting_line(state, what.is_function ? 2 : 0);
  lua_gc(state, LUA_GCSTOP, 0);  // or a weak table could lose entries after they were counted
  pop_reply(state, its.spoken, its.reply->size() + what.reply_bytes_max, *its.reply);
  return 0;
}

class engine final : public script_engine {
 public:
  void set_rules(store_rules rules) override { rules_ = rules; }

  std::string digest(std::string_view code) override { return sha1_of(code); }

  std::string fault_of(std::string_view code) override {
    job its{{code, {}}};
    return error_of(its);
  }

  std::string functions_of(std::string_view code, std::vector<function_entry>& found) override {
    job its{{code, {}, true}};
    auto error = error_of(its);
    found = std::move(its.functions);
    return error;
  }

  void run(const script_run& what, script_host& host, reply_builder& reply) override {
    job its{what, &host, &reply};
    const auto from = reply.size();
    const auto began = std::chrono::steady_clock::now();
    const auto error = error_of(its);
    const auto ms = (std::chrono::steady_clock::now() - began) / std::chrono::milliseconds{1};
    if (what.slow_ms != 0 && ms > what.slow_ms)
      complain("slow script", "scripts: " + std::string{what.name} + " took " + std::to_string(ms) + " ms");
    if (error.empty()) return;
    reply.cut(from);
    reply.error(its.line <= 0 ? error
                              : error + " script: " + std::string{what.name} + ", on " + its.source() + ':' +
                                    std::to_string(its.line) + '.');
  }

 private:
  /// Empty if there was none.
  std::string error_of(job& its) noexcept {
    auto* state = box_.fresh();
    work_meter meter{state, rules_};
    if (lua_cpcall(state, do_job, &its) == 0) return {};
    const std::string text{lua_type(state, -1) == LUA_TSTRING ? text_at(state, -1).substr(0, error_bytes_max)
                                                              : ""};
    if (!its.has_compiled)
      return (its.what.is_function ? "ERR Error compiling function: "
                                   : "ERR Error compiling script (new function): ") +
             text;
    const bool has_code = !text.empty() && text[0] >= 'A' && text[0] <= 'Z';
    return has_code || (its.line > 0 && !text.empty()) ? text : "ERR " + text;
  }

  box box_{furnish};  ///< It is made at once, so that a lack of memory stops the start of a node and not a
                      ///< log entry.
  store_rules rules_ = store_rules::second;
};

}  // namespace

}  // namespace bulwark::kv::lua

std::shared_ptr<bulwark::kv::script_engine> bulwark::kv::make_lua_engine() {
  return std::make_shared<lua::engine>();
}
