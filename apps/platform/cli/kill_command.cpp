// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <cctype>
#include <charconv>
#include <csignal>
#include <cstring>
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

namespace {

std::string signal_text(int signal) {
  const char* name = ::sigabbrev_np(signal);  // null for real-time signals
  return std::to_string(signal) + (name ? " (" + std::string(name) + ")" : "");
}

exit_code kill_actor(const common_options& common, const std::string& id, const std::string& actor) {
  const auto directory = resolve_cluster(common);
  require_node(require_config(directory), id);
  const nlohmann::ordered_json request{{"do", "kill"}, {"actor", actor}};
  const auto answer = ask(to_node(directory, id, compact(request)), std::max(common.timeout, 2000ms));
  const auto response = require_answer(answer, id, "see `bulwark ps`");
  const auto killed = field<std::string>(response, "killed").value_or(actor);
  if (common.json)
    std::cout << compact({{"ok", true}, {"node", id}, {"done", "killed"}, {"actor", killed}}) << std::endl;
  else
    std::cout << id << "/" << one_line(killed) << " killed" << std::endl;
  return exit_code::ok;
}

}  // namespace

int parse_signal(const std::string& text) {
  int signal = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), signal);
  if (error == std::errc() && end == text.data() + text.size() && signal > 0 && signal < NSIG) return signal;
  std::string name;
  for (const char c : text) name += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  if (name.starts_with("SIG")) name.erase(0, 3);
  for (int candidate = 1; candidate < NSIG; ++candidate)
    if (const char* known = ::sigabbrev_np(candidate); known && name == known) return candidate;
  throw failure(exit_code::usage, "\"" + text + "\" is not a signal",
                "expected a name like KILL or TERM, or a number");
}

exit_code run_kill(const common_options& common, const std::string& target, const std::string& signal) {
  const auto slash = target.find('/');
  if (slash == std::string::npos) {
    const int signal_number = signal.empty() ? SIGKILL : parse_signal(signal);
    return act_on_node(common, target, {{"do", "kill"}, {"signal", signal_number}},
                       "got signal " + signal_text(signal_number), std::max(common.timeout, 2000ms));
  }
  if (!signal.empty())
    throw failure(exit_code::usage, "--signal applies to processes, not to actors",
                  "leave --signal out, or name the node alone");
  const auto actor = target.substr(slash + 1);
  if (actor.empty())
    throw failure(
        exit_code::usage, "\"" + target + "\" names no actor",
        "expected NODE or NODE/ACTOR; `bulwark tree " + target.substr(0, slash) + "` shows the actors");
  return kill_actor(common, target.substr(0, slash), actor);
}

void declare_kill_command(command_registry& commands) {
  struct arguments {
    std::string target;
    std::string signal;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command =
      commands.add({help_topic::faults, 10}, "kill", "Kill a node's process, or crash one of its actors",
                   [&](const common_options& common) { return run_kill(common, args.target, args.signal); });
  set_details(
      command,
      "A process can be killed only on the machine where `bulwark up` runs the cluster, which restarts it.\n"
      "To keep a node stopped, use `bulwark drain`.");
  command.add_option("TARGET", args.target, "A node such as n2, or n2/ACTOR with an actor that `tree` shows")
      ->required();
  command.add_option("--signal", args.signal,
                     "Signal for a process, as a name such as TERM or a number (default KILL)");
}

}  // namespace bulwark::cluster
