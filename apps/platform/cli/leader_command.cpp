// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iostream>

#include "admin/advice.hpp"
#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/rebuild_plan.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

using nlohmann::ordered_json;
using namespace std::chrono_literals;

namespace {

/// The node that leads by its own word.
std::string leader_of(const cluster_view& view) {
  if (auto leader = view.leader(); !leader.empty()) return leader;
  if (!view.any_answer())
    throw failure(exit_code::unreachable, "no node of " + view.directory + " answers",
                  advice_to_start(view.has_launcher));
  throw failure(exit_code::no_quorum, "the cluster has no leader", "see `bulwark status`");
}

/// What a node says is wrong with it. The leader does not know that: it only sees who does not take over.
std::vector<warning_view> problems_of(const cluster_view& view, const std::string& id) {
  const auto node = std::ranges::find(view.nodes, id, &node_view::id);
  auto problems = node == view.nodes.end() ? std::vector<warning_view>{} : node->warnings;
  std::erase_if(problems, [](const warning_view& one) { return !one.is_problem && !one.bars_leading; });
  return problems;
}

}  // namespace

std::string leader_to_hand_over(const cluster_view& view, const std::string& node) {
  auto leader = leader_of(view);
  const auto problems = problems_of(view, node);
  // Clients would wait until the transfer has timed out.
  if (const auto bar = std::ranges::find_if(problems, &warning_view::bars_leading); bar != problems.end())
    throw failure(exit_code::unhealthy, node + " cannot lead: " + bar->text, leader + " remains the leader");
  return leader;
}

exit_code run_leader_move(const common_options& common, const std::string& node) {
  const auto directory = resolve_cluster(common);
  require_node(require_config(directory), node);
  const auto view = observe_after_election(directory, common.timeout);
  const auto before = leader_to_hand_over(view, node);
  const ordered_json request{{"do", "move_leader"}, {"to", node}};
  // Long enough for any T_interval + T_timeout that makes sense.
  const auto answer = ask(to_node(directory, before, compact(request)), std::max(common.timeout, 10000ms));
  if (!answer.ok())
    throw failure(exit_code::unreachable, before + ", which leads, cannot be reached: " + answer.error,
                  "see `bulwark ps`");
  const auto told = parse_object(answer.line);
  if (!field<bool>(told, "ok").value_or(false)) {
    auto why = refusal_in(told);
    for (const auto& one : problems_of(view, node)) why += "; " + node + " says: " + one.text;
    throw failure(exit_code::unhealthy, why,
                  before + " remains the leader unless `bulwark ps` shows another node");
  }
  if (common.json)
    std::cout << compact({{"ok", true}, {"leader", node}, {"before", before}}) << std::endl;
  else
    std::cout << node << (node == before ? " leads already" : " leads now, before it was " + before)
              << std::endl;
  return exit_code::ok;
}

void declare_leader_command(command_registry& commands) {
  auto& node = commands.make_arguments<std::string>();
  auto& group =
      commands.add_group({help_topic::maintain, 40}, "leader", "Transfer leadership to another node");
  auto& move =
      commands.add_to(group, "move", "Make a node the leader; requests wait briefly during the transfer",
                      [&](const common_options& common) { return run_leader_move(common, node); });
  add_node_argument(move, node);
}

}  // namespace bulwark::cluster
