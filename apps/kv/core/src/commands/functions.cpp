// SPDX-License-Identifier: BSD-3-Clause
// These commands manage and call functions, which are named scripts in libraries.
#include <algorithm>

#include "rows.hpp"
#include "run_script.hpp"

namespace bulwark::kv {

namespace {

bool is_library_name(std::string_view name) {
  return !name.empty() &&
         lowered(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
}

/// Returns an error message, or an empty string on success.
std::string read_library(execution& run, std::string_view code, bool replaces, std::string& name,
                         script_cache::library& into) {
  script_heading heading;
  if (auto fault = read_heading(code, true, heading); !fault.empty()) return fault;
  name = heading.name;
  if (name.empty()) return "ERR Library name was not given";
  if (!is_library_name(name))
    return "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one "
           "character long";
  if (!replaces && run.state.scripts.libraries().contains(name))
    return "ERR Library '" + name + "' already exists";
  run.scripts->set_rules(run.rules());
  if (auto fault = run.scripts->functions_of(code, into.functions); !fault.empty()) return fault;
  for (const auto& function : into.functions) {
    if (!is_library_name(function.name))
      return "ERR Function names can only contain letters, numbers, or underscores(_) and must be at least "
             "one character long";
    if (const auto* owner = run.state.scripts.function(function.name).first; owner && owner->first != name)
      return "ERR Function " + function.name + " already exists";
  }
  into.code = code;
  return into.functions.empty() ? "ERR No functions registered" : "";
}

void function_load(execution& run, arguments_view arguments, reply_builder& reply) {
  if (!run.scripts) return reply.error(lacks_engine);
  for (const auto option : arguments.first(arguments.size() - 1))
    if (!equal_ignoring_case(option, "replace"))
      return reply.error("ERR Unknown option given: " + quotable(option));
  std::string name;
  script_cache::library library;
  if (const auto fault = read_library(run, arguments.back(), arguments.size() > 1, name, library);
      !fault.empty())
    return reply.error(fault);
  if (!run.changes->scripts.put_library(name, std::move(library)))
    return reply.error("ERR libraries take at most " + std::to_string(script_cache::bytes_max) +
                       " bytes together");
  reply.bulk(name);
}

void function_delete(execution& run, arguments_view arguments, reply_builder& reply) {
  if (run.changes->scripts.forget_library(arguments[0])) {
    reply.status("OK");
  } else {
    reply.error("ERR Library not found");
  }
}

void function_flush(execution& run, arguments_view arguments, reply_builder& reply) {
  if (!is_flush_mode(arguments)) return reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  run.changes->scripts.forget_libraries();
  reply.status("OK");
}

void describe_function(const function_entry& function, reply_builder& reply) {
  reply.map(3);
  reply.bulk("name");
  reply.bulk(function.name);
  reply.bulk("description");
  reply.null();
  reply.bulk("flags");
  reply.set((function.only_reads ? 1 : 0) + (function.runs_without_memory ? 1 : 0));
  if (function.only_reads) reply.status("no-writes");
  if (function.runs_without_memory) reply.status("allow-oom");
}

void function_list(execution& run, arguments_view arguments, reply_builder& reply) {
  bool with_code = false;
  std::string_view pattern = "*";
  for (std::size_t at = 0; at < arguments.size(); ++at) {
    if (equal_ignoring_case(arguments[at], "withcode"))
      with_code = true;
    else if (equal_ignoring_case(arguments[at], "libraryname") && at + 1 < arguments.size())
      pattern = arguments[++at];
    else
      return reply.error("ERR Unknown argument " + quotable(arguments[at]));
  }
  const auto is_wanted = [&](const auto& library) { return matches(pattern, library.first); };
  const auto from = reply.size();
  reply.array(static_cast<std::size_t>(std::ranges::count_if(run.state.scripts.libraries(), is_wanted)));
  for (const auto& library : run.state.scripts.libraries()) {
    if (!is_wanted(library)) continue;
    reply.map(with_code ? 4 : 3);
    reply.bulk("library_name");
    reply.bulk(library.first);
    reply.bulk("engine");
    reply.bulk("LUA");
    reply.bulk("functions");
    reply.array(library.second.functions.size());
    for (const auto& function : library.second.functions) describe_function(function, reply);
    if (with_code) {
      reply.bulk("library_code");
      reply.bulk(library.second.code);
    }
  }
  run.refuses_reply(reply, from, "ask by LIBRARYNAME");
}

template <bool OnlyReads>
void fcall(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto [library, function] = run.state.scripts.function(arguments[0]);
  if (!function || !run.scripts) return reply.error("ERR Function not found");
  script_run invocation{library->second.code, function->name, true};
  if (const auto fault = read_keys(arguments.subspan(1), invocation); !fault.empty())
    return reply.error(fault);
  run_script(run, invocation, function, OnlyReads, reply);
}

}  // namespace

command_rows function_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"fcall",           id{67}, write, -3, 0, 0, 0, false, true,  "Calls a function", extended | scripting | no_script, fcall<false>},
      {"fcall_ro",        id{68}, read,  -3, 0, 0, 0, false, true,  "Calls a function that only reads", extended | scripting | no_script, fcall<true>},
      {"function",        other,  local, -2, 0, 0, 0, false, false, "Manages function libraries", container},
      {"function|load",   id{69}, write, -3, 0, 0, 0, false, false, "Loads a library", extended | scripting | no_script, function_load},
      {"function|delete", id{70}, write, 3,  0, 0, 0, false, false, "Deletes a library", extended | scripting | no_script, function_delete},
      {"function|flush",  id{71}, write, -2, 0, 0, 0, false, false, "Deletes all libraries", extended | scripting | no_script, function_flush},
      {"function|list",   id{72}, read,  -2, 0, 0, 0, false, true,  "Describes the libraries", extended | scripting | no_script, function_list},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
