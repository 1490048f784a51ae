// SPDX-License-Identifier: BSD-3-Clause
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>

#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "control/json_fields.hpp"

namespace bulwark::cluster {

using nlohmann::ordered_json;
using namespace std::chrono_literals;

namespace {

/// Longer than a node gives the service.
constexpr auto answer_limit = 11s;

}  // namespace

exit_code run_ask(const common_options& common, const std::string& service, const std::string& text,
                  const std::string& node) {
  const auto directory = resolve_directory(common.directory);
  const auto config = require_config(directory);
  if (!node.empty()) require_node(config, node);
  const auto limit = std::max<std::chrono::milliseconds>(common.timeout, answer_limit);
  const ordered_json request{{"do", "ask"}, {"service", service}, {"text", text}};
  std::string refusal;
  for (const auto& one : config.nodes) {
    if (!node.empty() && one.id != node) continue;
    const auto answer = ask({directory.node_data(one.id), compact(request)}, limit);
    // Another one is asked only if nothing has come of it here.
    if (answer.how == control_answer::outcome::absent) continue;
    if (!answer.ok()) throw failure(exit_code::unreachable, one.id + " cannot be reached: " + answer.error);
    const auto told = parse_object(answer.line);
    if (field<bool>(told, "ok").value_or(false)) {
      const auto answered = field<std::string>(told, "answer").value_or("");
      const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
      std::cout << (common.json ? compact(told) : is_terminal ? harmless(answered) : answered) << std::endl;
      return exit_code::ok;
    }
    refusal = refusal_in(told);
    if (!field<bool>(told, "ask_another").value_or(false)) break;
  }
  if (!refusal.empty())
    throw failure(exit_code::unhealthy, refusal, "`bulwark services` lists what can be asked");
  throw failure(exit_code::unreachable, "no node of " + directory.root().string() + " answers",
                "see `bulwark ps`; `bulwark up` starts the cluster");
}

}  // namespace bulwark::cluster
