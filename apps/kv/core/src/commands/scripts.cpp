// SPDX-License-Identifier: BSD-3-Clause
#include "rows.hpp"
#include "run_script.hpp"

namespace bulwark::kv {

namespace {

/// Returns the digest. If the code is invalid, writes an error and returns an empty string. A query does not
/// cache the script.
std::string load_script(execution& run, std::string_view code, reply_builder& reply) {
  if (!run.scripts) {
    reply.error(lacks_engine);
    return "";
  }
  auto digest = run.scripts->digest(code);
  if (run.state.scripts.script(digest)) return digest;
  script_heading heading;
  auto fault = read_heading(code, false, heading);
  run.scripts->set_rules(run.rules());
  if (fault.empty()) fault = run.scripts->fault_of(code);
  if (!fault.empty()) {
    reply.error(fault);
    return "";
  }
  if (run.changes) run.changes->scripts.add_script(digest, code);
  return digest;
}

template <bool ByDigest, bool OnlyReads>
void eval(execution& run, arguments_view arguments, reply_builder& reply) {
  script_run invocation{arguments[0], {}};
  if (const auto fault = read_keys(arguments.subspan(1), invocation); !fault.empty())
    return reply.error(fault);
  const auto digest = ByDigest ? lowered(arguments[0]) : load_script(run, arguments[0], reply);
  if (ByDigest) {
    const auto* code = run.state.scripts.script(digest);
    if (!code || !run.scripts) return reply.error("NOSCRIPT No matching script. Please use EVAL.");
    invocation.code = *code;
  } else if (digest.empty()) {
    return;
  }
  invocation.name = digest;
  script_heading heading;
  static_cast<void>(read_heading(invocation.code, false, heading));
  run_script(run, invocation, heading.is_present ? &heading.flags : nullptr, OnlyReads, reply);
}

void script_load(execution& run, arguments_view arguments, reply_builder& reply) {
  if (const auto digest = load_script(run, arguments[0], reply); !digest.empty()) reply.bulk(digest);
}

void script_exists(execution& run, arguments_view digests, reply_builder& reply) {
  reply.array(digests.size());
  for (const auto digest : digests) reply.integer(run.state.scripts.script(lowered(digest)) != nullptr);
}

void script_flush(execution& run, arguments_view arguments, reply_builder& reply) {
  if (!is_flush_mode(arguments)) return reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  run.changes->scripts.forget_scripts();
  reply.status("OK");
}

void script_kill(local_call&, arguments_view, reply_builder& reply) {
  reply.error("NOTBUSY No scripts in execution right now.");
}

}  // namespace

command_rows script_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"eval",          id{60}, write, -3, 0, 0, 0, false, true,  "Runs a script", extended | scripting | no_script, eval<false, false>},
      {"evalsha",       id{61}, write, -3, 0, 0, 0, false, true,  "Runs a script by its digest", extended | scripting | no_script, eval<true, false>},
      {"eval_ro",       id{62}, read,  -3, 0, 0, 0, false, true,  "Runs a read-only script", extended | scripting | no_script, eval<false, true>},
      {"evalsha_ro",    id{63}, read,  -3, 0, 0, 0, false, true,  "Runs a read-only script by its digest", extended | scripting | no_script, eval<true, true>},
      {"script",        other,  local, -2, 0, 0, 0, false, false, "Manages the script cache", container},
      {"script|load",   id{64}, write, 3,  0, 0, 0, false, false, "Caches a script and returns its digest", extended | scripting | no_script, script_load},
      {"script|exists", id{65}, read,  -3, 0, 0, 0, false, true,  "Reports which of the scripts are cached", extended | scripting | no_script, script_exists},
      {"script|flush",  id{66}, write, -2, 0, 0, 0, false, false, "Removes all scripts from the cache", extended | scripting | no_script, script_flush},
      {"script|kill",   other,  local, 2,  0, 0, 0, false, false, "Does nothing, as scripts stop at their step limit", scripting, nullptr, script_kill},
      {"function|kill", other,  local, 2,  0, 0, 0, false, false, "Does nothing, as functions stop at their step limit", scripting, nullptr, script_kill},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
