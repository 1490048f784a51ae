// SPDX-License-Identifier: BSD-3-Clause
#include <unistd.h>

#include <iostream>
#include <thread>
#include <utility>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/events_view.hpp"
#include "bulwark/cluster/table.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

namespace {

using namespace std::chrono_literals;

constexpr auto between_questions = 200ms;

/// One node, and how far its events have been seen.
struct watched_node {
  std::string id;
  cluster_directory directory;
  std::uint64_t incarnation = 0;  ///< of the process that told the number; 0: none did
  std::uint64_t last = 0;

  [[nodiscard]] std::string question(std::size_t lines) const {
    nlohmann::ordered_json request{{"do", "events"}};
    if (incarnation == 0)
      request["newest"] = lines;
    else
      request["after"] = last;
    return compact(request);
  }

  /// Takes an answer; its events come back unless they are those of a new process, which have to be asked for
  /// from their beginning.
  [[nodiscard]] nlohmann::json take(const nlohmann::json& answer) {
    const auto told = field<std::uint64_t>(answer, "incarnation").value_or(0);
    const bool renewed = incarnation != 0 && told != incarnation;
    incarnation = told;
    last = renewed ? 0 : field<std::uint64_t>(answer, "last").value_or(last);
    const auto events = answer.find("events");
    if (renewed || events == answer.end() || !events->is_array()) return nlohmann::json::array();
    return *events;
  }
};

void print_events(const common_options& common, const watched_node& node, std::uint64_t lost,
                  const nlohmann::json& events) {
  const bool colour = wants_colour(STDOUT_FILENO, common.no_colour);
  if (lost > 0 && !common.json)
    std::cout << tinted(node.id + "  " + std::to_string(lost) + " events were dropped", tint::dim, colour)
              << '\n';
  for (const auto& event : events) {
    if (common.json)
      std::cout << compact({{"node", node.id}, {"event", event}}) << '\n';
    else
      std::cout << event_line(event.dump(), node.id, colour) << '\n';
  }
}

/// Asks all nodes once and prints what is new; how many answered.
std::size_t print_new(const common_options& common, std::vector<watched_node>& nodes, std::size_t lines) {
  std::vector<control_question> questions;
  for (const auto& node : nodes) questions.push_back(to_node(node.directory, node.id, node.question(lines)));
  const auto answers = ask_all(questions, common.timeout);
  std::size_t answered = 0;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!answers[i].ok()) continue;
    ++answered;
    const auto answer = parse_object(answers[i].line);
    const auto lost = field<std::uint64_t>(answer, "lost").value_or(0);
    const auto events = nodes[i].take(answer);
    print_events(common, nodes[i], lost, events);
  }
  std::cout << std::flush;
  return answered;
}

}  // namespace

exit_code run_events(const common_options& common, const std::string& node, std::size_t lines, bool follow) {
  const auto directory = resolve_cluster(common);
  const auto config = require_config(directory);
  if (!node.empty()) require_node(config, node);
  std::vector<watched_node> nodes;
  for (const auto& one : config.nodes)
    if (node.empty() || node == one.id) nodes.push_back({.id = one.id, .directory = directory});
  const auto answered = print_new(common, nodes, lines);
  while (follow && std::cout) {
    std::this_thread::sleep_for(between_questions);
    print_new(common, nodes, lines);
  }
  if (answered == 0 && !node.empty())
    throw failure(exit_code::unreachable, node + " does not answer", "see `bulwark status`");
  if (answered == 0) throw nobody_answers(directory);
  return answered == nodes.size() ? exit_code::ok : exit_code::unhealthy;
}

void declare_events_command(command_registry& commands) {
  struct arguments {
    std::string node;
    std::size_t lines = 100;
    bool follow = false;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command = commands.add(
      {help_topic::monitor, 60}, "events", "Print recent starts, crashes and restarts of actors",
      [&](const common_options& common) { return run_events(common, args.node, args.lines, args.follow); });
  command.add_option("NODE", args.node, "Name of a node, such as n2 (default: all nodes)");
  command.add_flag("-f,--follow", args.follow, "Keep printing new events until interrupted");
  command.add_option("-n,--lines", args.lines, "Number of recent events to print per node (default 100)");
}

}  // namespace bulwark::cluster
