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
#include "bulwark/actors/certificates.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

namespace {

/// This exceeds the node's own timeout for the service.
constexpr auto service_reply_timeout = 16s;

/// Requests are retried for this long, because a service's name is briefly unregistered after it starts and
/// while it moves.
constexpr auto name_lookup_timeout = 2s;
constexpr auto name_lookup_interval = 50ms;

/// Returns whether the request had no effect, so that it is safe to send again.
bool is_safe_to_retry(const std::optional<nlohmann::json>& response) {
  return response && field<bool>(*response, "ask_another").value_or(false);
}

/// Returns the response of the first node that accepts the request, or else of the last reachable node.
std::optional<nlohmann::json> ask_in_turn(const cluster_directory& directory,
                                          const std::vector<std::string>& nodes, const std::string& request,
                                          std::chrono::milliseconds timeout) {
  std::optional<nlohmann::json> response;
  for (const auto& id : nodes) {
    const auto answer = ask(to_node(directory, id, request), timeout);
    if (answer.how == control_answer::outcome::absent) continue;
    if (!answer.ok()) throw failure(exit_code::unreachable, id + " cannot be reached: " + answer.error);
    response = parse_object(answer.line);
    if (!is_safe_to_retry(response)) break;
  }
  return response;
}

/// A frozen node accepts the connection, and a request that it has received must not go to another node. So
/// this moves the nodes before the first one that answers a harmless question to the end.
void prefer_responsive_node(const cluster_directory& directory, std::vector<std::string>& nodes,
                            std::chrono::milliseconds timeout) {
  if (nodes.size() < 2) return;
  const auto probe = compact({{"do", "status"}, {"brief", true}});
  const auto answers = [&](const std::string& id) {
    return ask(to_node(directory, id, probe), timeout).ok();
  };
  std::rotate(nodes.begin(), std::ranges::find_if(nodes, answers), nodes.end());
}

}  // namespace

std::string ask_service(const common_options& common, const std::string& service, const std::string& text,
                        const std::string& node) {
  const auto directory = resolve_cluster(common);
  const auto config = require_config(directory);
  if (!node.empty()) require_node(config, node);
  std::vector<std::string> nodes;
  for (const auto& entry : config.nodes)
    if (node.empty() || entry.id == node) nodes.push_back(entry.id);
  prefer_responsive_node(directory, nodes, common.timeout);
  const auto timeout = std::max<std::chrono::milliseconds>(common.timeout, service_reply_timeout);
  static const auto run = draw_secret().substr(0, 16);  // The audit log groups the requests of one command.
  const auto request = compact({{"do", "ask"}, {"service", service}, {"text", text}, {"run", run}});
  const auto deadline = std::chrono::steady_clock::now() + name_lookup_timeout;
  auto response = ask_in_turn(directory, nodes, request, timeout);
  while (is_safe_to_retry(response) && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(name_lookup_interval);
    if (auto retried = ask_in_turn(directory, nodes, request, timeout)) response = std::move(retried);
  }
  if (!response) throw nobody_answers(directory);
  if (!field<bool>(*response, "ok").value_or(false))
    throw failure(exit_code::unhealthy, refusal_in(*response),
                  is_safe_to_retry(response) ? "`bulwark services` lists the available services" : "");
  return field<std::string>(*response, "answer").value_or("");
}

exit_code run_ask(const common_options& common, const std::string& service, const std::string& text,
                  const std::string& node) {
  const auto reply = ask_service(common, service, text, node);
  if (common.json) {
    const nlohmann::json result{{"ok", true}, {"answer", reply}};
    std::cout << compact(result) << std::endl;
  } else {
    const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
    std::cout << (is_terminal ? harmless(reply) : reply) << std::endl;
  }
  return exit_code::ok;
}

void declare_ask_command(command_registry& commands) {
  struct arguments {
    std::string service;
    std::string text;
    std::string node;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command = commands.add_bare({help_topic::application, 20}, "ask",
                                    "Send a text message to a service and print its reply");
  commands.accept_common_options(command, &args.node);
  command.add_option("SERVICE", args.service, "Name of the service, as `services` lists it")->required();
  command.add_option("TEXT", args.text,
                     "Message, which the service receives as a std::string (default: empty)");
  commands.set_action(command, [&](const common_options& common) {
    return run_ask(common, args.service, args.text, args.node);
  });
}

}  // namespace bulwark::cluster
