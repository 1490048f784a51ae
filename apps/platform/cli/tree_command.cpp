// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iostream>
#include <utility>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/tree_view.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

exit_code run_tree(const common_options& common, const std::string& node) {
  const auto directory = resolve_cluster(common);
  const auto config = require_config(directory);
  std::vector<node_entry> nodes = config.nodes;
  if (!node.empty()) nodes = {require_node(config, node)};
  std::vector<control_question> questions;
  questions.reserve(nodes.size());
  for (const auto& entry : nodes) questions.push_back(to_node(directory, entry.id, R"({"do":"tree"})"));
  // A tree is gathered from many actors, so it takes longer than a status.
  const auto answers = ask_all(questions, std::max(common.timeout, 2000ms));
  nlohmann::ordered_json list = nlohmann::ordered_json::array();
  std::size_t missing = 0;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const auto& answer = answers[i];
    if (!answer.ok()) ++missing;
    if (common.json) {
      nlohmann::ordered_json entry{{"id", nodes[i].id}, {"tree", nullptr}};
      if (answer.ok()) entry["tree"] = parse_object(answer.line).value("tree", nlohmann::json());
      if (!answer.ok()) entry["error"] = answer.error;
      list.push_back(std::move(entry));
    } else if (answer.ok()) {
      std::cout << (i > 0 ? "\n" : "") << draw_tree(answer.line, nodes[i].id, colour_for(common));
    } else {
      std::cout << (i > 0 ? "\n" : "") << nodes[i].id << "  " << one_line(answer.error) << "\n";
    }
  }
  if (common.json) std::cout << pretty(list);
  std::cout << std::flush;
  if (missing == nodes.size()) return exit_code::unreachable;
  return missing > 0 ? exit_code::unhealthy : exit_code::ok;
}

void declare_tree_command(command_registry& commands) {
  auto& node = commands.make_arguments<std::string>();
  auto& command = commands.add({help_topic::monitor, 70}, "tree",
                               "Show the supervision tree: the actors of a node and their supervisors",
                               [&](const common_options& common) { return run_tree(common, node); });
  command.add_option("NODE", node, "Name of a node, such as n2 (default: all nodes)");
}

}  // namespace bulwark::cluster
