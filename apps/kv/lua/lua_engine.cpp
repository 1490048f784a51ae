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

/// The state of one run in the sandbox. The functions that Lua calls keep all objects with destructors here.
struct run_context {
  script_run invocation;
  script_host* host = nullptr;  ///< It is null if the code is only validated.
  reply_builder* reply = nullptr;
  bool is_loading = true;  ///< A library is registering its functions.
  bool has_compiled = false;
  int line = 0;  ///< The line at which an error was raised.
  protocol spoken = protocol::resp2;
  random_stream random{invocation.seed};
  std::vector<function_entry> functions{};
  std::vector<std::string_view> words{};
  std::string scratch{};
  script_limit reached = script_limit::none;

  [[nodiscard]] const char* source() const {
    return invocation.is_function ? "@user_function" : "@user_script";
  }
};

run_context& context_of(lua_State* state) {
  lua_getfield(state, LUA_REGISTRYINDEX, "job");
  auto* context = static_cast<run_context*>(lua_touserdata(state, -1));
  lua_pop(state, 1);
  return *context;
}

int raise(lua_State* state, std::string_view error) {
  push_tagged(state, "err", error);
  return lua_error(state);
}

/// Reads the Lua arguments as the words of a command. Returns an error message, or an empty string on
/// success.
std::string_view read_words(lua_State* state, run_context& context) {
  if (context.is_loading) return "ERR commands cannot be called while a library is loaded";
  if (lua_gettop(state) == 0) return "ERR Please specify at least one argument for this redis lib call";
  context.words.clear();
  for (int at = 1; at <= lua_gettop(state); ++at) {
    if (!lua_isstring(state, at)) return "ERR Lua redis lib command arguments must be strings or integers";
    if (lua_type(state, at) == LUA_TNUMBER) {  // Lua's own conversion keeps only 14 digits.
      std::array<char, 32> digits;
      push_text(state, {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(),
                                                     lua_tonumber(state, at), std::chars_format::general, 17)
                                           .ptr});
      lua_replace(state, at);
    }
    spend(state, std::ssize(context.words.emplace_back(text_at(state, at))) / 4);
  }
  return {};
}

void call_host(lua_State* state, run_context& context, reply_builder& reply) {
  const auto walked = static_cast<std::int64_t>(context.host->call(context.words, reply));
  grant_credits(state, context.host->take_credits());
  if (context.host->must_stop()) use_up_steps(state);
  spend_with_reserve(state, steps_by_key * walked);
}

template <bool Raises>
int call_command(lua_State* state) {
  auto& context = context_of(state);
  spend(state, steps_by_call);
  context.scratch.clear();
  reply_builder reply{context.scratch};
  if (const auto fault = read_words(state, context); !fault.empty())
    reply.error(fault);
  else
    call_host(state, context, reply);
  spend(state, std::ssize(context.scratch) / 64);
  lua_settop(state, 0);
  wire_reader in{context.scratch};
  push_reply(state, in, context.spoken);
  refill_steps(state);
  return Raises && context.scratch.starts_with('-') ? lua_error(state) : 1;
}

int may_call(lua_State* state) {
  auto& context = context_of(state);
  spend(state, steps_by_call);
  if (const auto fault = read_words(state, context); !fault.empty()) return raise(state, fault);
  const auto is_permitted = context.host->permits(context.words);
  if (!is_permitted) return raise(state, "ERR Invalid command passed to redis.acl_check_cmd()");
  lua_pushboolean(state, *is_permitted ? 1 : 0);
  return 1;
}

int error_reply(lua_State* state) {
  if (lua_gettop(state) != 1 || lua_type(state, 1) != LUA_TSTRING) {
    push_tagged(state, "err", "ERR wrong number or type of arguments");
    return 1;
  }
  auto text = text_at(state, 1);
  if (text.starts_with('-')) text.remove_prefix(1);
  auto& whole = context_of(state).scratch = text.contains(' ') ? "" : "ERR ";
  push_tagged(state, "err", whole.append(text));
  return 1;
}

int sha1_hex(lua_State* state) {
  if (lua_gettop(state) != 1) return raise(state, "ERR wrong number of arguments");
  const auto text = text_at(state, 1);
  spend(state, steps_by_call + std::ssize(text) / 8);
  auto& digits = context_of(state).scratch;
  digits = sha1_of(text);
  push_text(state, digits);
  return 1;
}

int set_protocol(lua_State* state) {
  const auto version = lua_tonumber(state, 1);
  if (version != 2 && version != 3) return raise(state, "ERR RESP version must be 2 or 3.");
  auto& context = context_of(state);
  context.spoken = version == 3 ? protocol::resp3 : protocol::resp2;
  if (context.host) context.host->set_protocol(context.spoken);
  return 0;
}

int draw(lua_State* state) {
  lua_pushnumber(state, context_of(state).random.next01());
  return 1;
}

int seed(lua_State* state) {
  const auto number = luaL_checknumber(state, 1);
  context_of(state).random = random_stream{std::bit_cast<std::uint64_t>(number)};
  return 0;
}

/// The arguments are a name and a callback, or a table with function_name, callback and flags.
int register_function(lua_State* state) {
  auto& context = context_of(state);
  if (!context.invocation.is_function || !context.is_loading)
    return raise(state, "ERR redis.register_function can only be called on FUNCTION LOAD command");
  if (lua_istable(state, 1)) {
    lua_settop(state, 1);
    for (const auto* field : {"function_name", "callback", "flags"}) lua_getfield(state, 1, field);
    lua_remove(state, 1);
  }
  const auto name = text_at(state, 1);
  luaL_checktype(state, 2, LUA_TFUNCTION);
  const auto is_same = [&](const function_entry& entry) { return equal_ignoring_case(entry.name, name); };
  if (std::ranges::any_of(context.functions, is_same))
    return raise(state, "ERR Function already exists in the library");
  if (context.functions.size() == functions_max || name.size() > 128)
    return raise(state, "ERR a library has at most 256 functions, with names of 128 bytes");
  context.functions.emplace_back().name = name;
  for (int at = 1; lua_istable(state, 3); ++at) {
    lua_rawgeti(state, 3, at);
    if (lua_isnil(state, -1)) break;
    if (!context.functions.back().take_flag(text_at(state, -1)))
      return raise(state, "ERR unknown flag given");
    lua_pop(state, 1);
  }
  if (name == context.invocation.name) {
    lua_pushvalue(state, 2);
    lua_setfield(state, LUA_REGISTRYINDEX, "wanted");
  }
  return 0;
}

int set_up_globals(lua_State* state) {
  static constexpr auto redis_functions = std::to_array<luaL_Reg>({{"call", call_command<true>},
                                                                   {"pcall", call_command<false>},
                                                                   {"acl_check_cmd", may_call},
                                                                   {"error_reply", error_reply},
                                                                   {"sha1hex", sha1_hex},
                                                                   {"setresp", set_protocol},
                                                                   {"register_function", register_function},
                                                                   {"draw", draw},
                                                                   {"seed", seed},
                                                                   {}});
  open_libraries(state, redis_functions.data());
  return 0;
}

void push_list(lua_State* state, arguments_view words) {
  lua_createtable(state, static_cast<int>(words.size()), 0);
  int at = 0;
  for (const auto word : words) {
    push_text(state, word);
    lua_rawseti(state, -2, ++at);
  }
}

int record_error_line(lua_State* state) {
  auto& context = context_of(state);
  lua_Debug frame;
  for (int level = 1; context.line == 0 && level < 8 && lua_getstack(state, level, &frame) != 0; ++level)
    if (lua_getinfo(state, "Sl", &frame) != 0 && std::strcmp(frame.source, context.source()) == 0)
      context.line = frame.currentline;
  return 1;
}

void call_with_error_line(lua_State* state, int arguments) {
  if (lua_pcall(state, arguments, 1, 1) == 0) return;
  if (lua_istable(state, -1)) {
    lua_pushliteral(state, "err");
    lua_rawget(state, -2);
  } else if (lua_isstring(state, -1)) {
    lua_pushliteral(state, "ERR ");
    lua_insert(state, -2);
    lua_concat(state, 2);
  }
  if (!lua_isstring(state, -1)) lua_pushliteral(state, "ERR unknown error");
  lua_error(state);
}

int execute_run(lua_State* state) {
  lua_setfield(state, LUA_REGISTRYINDEX, "job");
  auto& context = context_of(state);
  const auto& invocation = context.invocation;
  lua_pushcfunction(state, record_error_line);
  // The heading is not Lua code, but counts as a line.
  const auto code = invocation.code.substr(
      invocation.code.starts_with("#!") ? std::min(invocation.code.find('\n'), invocation.code.size()) : 0);
  if (!compile(state, code, context.source())) return lua_error(state);
  context.has_compiled = true;
  if (invocation.is_function) call_with_error_line(state, 0);
  if (!context.host) return 0;
  context.is_loading = false;
  lua_getfield(state, LUA_REGISTRYINDEX, invocation.is_function ? "wanted" : "globals");
  push_list(state, invocation.keys);
  push_list(state, invocation.arguments);
  if (!invocation.is_function) {
    lua_setfield(state, -3, "ARGV");
    lua_setfield(state, -2, "KEYS");
    lua_pop(state, 1);
  }
  call_with_error_line(state, invocation.is_function ? 2 : 0);
  lua_gc(state, LUA_GCSTOP, 0);  // Otherwise a weak table could lose entries after they were counted.
  pop_reply(state, context.spoken, context.reply->size() + invocation.reply_bytes_max, *context.reply);
  return 0;
}

class engine final : public script_engine {
 public:
  void set_rules(store_rules rules) override { rules_ = rules; }

  std::string digest(std::string_view code) override { return sha1_of(code); }

  std::string fault_of(std::string_view code) override {
    run_context context{{code, {}}};
    return error_of(context);
  }

  std::string functions_of(std::string_view code, std::vector<function_entry>& found) override {
    run_context context{{code, {}, true}};
    auto error = error_of(context);
    found = std::move(context.functions);
    return error;
  }

  void run(const script_run& invocation, script_host& host, reply_builder& reply) override {
    run_context context{invocation, &host, &reply};
    const auto from = reply.size();
    const auto began = std::chrono::steady_clock::now();
    auto error = error_of(context);
    sandbox_.shrink();
    const auto ms = (std::chrono::steady_clock::now() - began) / std::chrono::milliseconds{1};
    if (invocation.slow_ms != 0 && ms > invocation.slow_ms)
      complain("slow script",
               "scripts: " + std::string{invocation.name} + " took " + std::to_string(ms) + " ms");
    if (error.empty()) {
      auto returned = reply.error_at(from);
      if (!returned) return;
      error = std::move(*returned);
    } else if (context.line > 0) {
      error += " script: " + std::string{invocation.name} + ", on " + context.source() + ':' +
               std::to_string(context.line) + '.';
    }
    if (reply.size() - from > invocation.reply_bytes_max) context.reached = script_limit::reply;
    reply.cut(from);
    reply.error(host.handle_failure(std::move(error), context.reached));
  }

 private:
  /// Executes the run. Returns an error message, or an empty string on success.
  std::string error_of(run_context& context) noexcept {
    auto* state = sandbox_.fresh();
    work_meter meter{state, rules_};
    const bool has_returned = lua_cpcall(state, execute_run, &context) == 0;
    context.reached = reached_limit(state);
    if (has_returned) return {};
    const std::string text{lua_type(state, -1) == LUA_TSTRING ? text_at(state, -1).substr(0, error_bytes_max)
                                                              : ""};
    if (!context.has_compiled)
      return (context.invocation.is_function ? "ERR Error compiling function: "
                                             : "ERR Error compiling script (new function): ") +
             text;
    const bool has_code = !text.empty() && text[0] >= 'A' && text[0] <= 'Z';
    return has_code || (context.line > 0 && !text.empty()) ? text : "ERR " + text;
  }

  /// It is created eagerly, so that a lack of memory fails the start of a node and not a log entry.
  sandbox sandbox_{set_up_globals};
  store_rules rules_ = store_rules::second;
};

}  // namespace

}  // namespace bulwark::kv::lua

std::shared_ptr<bulwark::kv::script_engine> bulwark::kv::make_lua_engine() {
  return std::make_shared<lua::engine>();
}
