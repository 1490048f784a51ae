// SPDX-License-Identifier: BSD-3-Clause
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/plain_text.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

namespace {

/// Longer than a node gives the service.
constexpr auto service_answer_limit = 16s;

/// A name is granted a moment after its service has started, and is free for a moment when it moves.
constexpr auto name_patience = 2s;
constexpr auto ask_again = 50ms;

/// Nothing came of the question, so that it may be asked again.
bool is_passed_on(const std::optional<nlohmann::json>& told) {
  return told && field<bool>(*told, "ask_another").value_or(false);
}

/// What the first node says that takes the question, or else the last one that is there.
std::optional<nlohmann::json> ask_in_turn(const cluster_directory& directory,
                                          const std::vector<std::string>& nodes, const std::string& request,
                                          std::chrono::milliseconds limit) {
  std::optional<nlohmann::json> told;
  for (const auto& id : nodes) {
    const auto answer = ask(to_node(directory, id, request), limit);
    if (answer.how == control_answer::outcome::absent) continue;
    if (!answer.ok()) throw failure(exit_code::unreachable, id + " cannot be reached: " + answer.error);
    told = parse_object(answer.line);
    if (!is_passed_on(told)) break;
  }
  return told;
}

}  // namespace

std::string ask_service(const common_options& common, const std::string& service, const std::string& text,
                        const std::string& node) {
  const auto directory = resolve_cluster(common);
  const auto config = require_config(directory);
  if (!node.empty()) require_node(config, node);
  std::vector<std::string> nodes;
  for (const auto& one : config.nodes)
    if (node.empty() || one.id == node) nodes.push_back(one.id);
  const auto limit = std::max<std::chrono::milliseconds>(common.timeout, service_answer_limit);
  const auto request = compact({{"do", "ask"}, {"service", service}, {"text", text}});
  const auto until = std::chrono::steady_clock::now() + name_patience;
  auto told = ask_in_turn(directory, nodes, request, limit);
  while (is_passed_on(told) && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(ask_again);
    if (auto again = ask_in_turn(directory, nodes, request, limit)) told = std::move(again);
  }
  if (!told) throw nobody_answers(directory);
  if (!field<bool>(*told, "ok").value_or(false))
    throw failure(exit_code::unhealthy, refusal_in(*told), "`bulwark services` lists what can be asked");
  return field<std::string>(*told, "answer").value_or("");
}

exit_code run_ask(const common_options& common, const std::string& service, const std::string& text,
                  const std::string& node) {
  const auto answered = ask_service(common, service, text, node);
  const nlohmann::json told{{"ok", true}, {"answer", answered}};
  const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  std::cout << (common.json ? compact(told) : is_terminal ? harmless(answered) : answered) << std::endl;
  return exit_code::ok;
}

}  // namespace bulwark::cluster
