// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "admin/log_ends.hpp"
#include "cli/command_options.hpp"
#include "cli/command_output.hpp"
#include "cli/command_registry.hpp"
#include "cli/node_requests.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::milliseconds compaction_step_timeout{120'000}, compaction_poll_period{100},
    log_ends_timeout{10'000};
constexpr const char* compact_again =
    "deleted values may remain; see `bulwark status`, and run the command again";

/// Every acknowledged deletion is in the log of some node.
log_ends require_log_ends(const cluster_directory& directory) {
  auto ends = ask_log_ends(directory, require_config(directory), log_ends_timeout);
  if (ends.problem.empty()) return ends;
  throw failure(ends.groups_by_node.empty() ? exit_code::unreachable : exit_code::unhealthy,
                "all nodes must be up and run this release, but one cannot be compacted: " + ends.problem,
                compact_again);
}

/// Returns the node's last response.
nlohmann::ordered_json compact_node(const common_options& common, const cluster_directory& directory,
                                    const std::string& node, const log_ends& ends,
                                    std::chrono::seconds wait) {
  const auto question = to_node(directory, node, compact({{"do", "compact"}, {"up_to", ends.furthest}}));
  const auto deadline = std::chrono::steady_clock::now() + wait;
  for (std::string shown;; std::this_thread::sleep_for(compaction_poll_period)) {
    auto response = require_answer(ask(question, compaction_step_timeout), node, compact_again);
    const auto activity = response.at("activity").get<std::string>();
    if (std::exchange(shown, activity) != activity && !activity.empty() && !common.json)
      std::cout << node << " is " << activity << std::endl;
    if (activity.empty()) return response;
    if (std::chrono::steady_clock::now() >= deadline)
      throw failure(exit_code::unhealthy, (node + " is still ").append(activity), compact_again);
  }
}

exit_code run_compact(const common_options& common, std::chrono::seconds wait) {
  const auto directory = resolve_cluster(common);
  // Every node is asked, because one that lags may not know that there are answers.
  for (const auto& [node, groups] : require_log_ends(directory).groups_by_node)
    require_answer(
        ask(to_node(directory, node, compact({{"do", "forget_answers"}})), compaction_step_timeout), node,
        compact_again);
  const auto ends = require_log_ends(directory);
  std::vector<std::string> nodes;
  std::string leftovers;
  for (const auto& [node, groups] : ends.groups_by_node) {
    const auto response = compact_node(common, directory, nodes.emplace_back(node), ends, wait);
    for (const auto& path : response.value("leftovers", std::vector<std::string>{}))
      leftovers.append(leftovers.empty() ? "" : ", ").append(path).append(" on ").append(node);
  }
  // A new replica may have come from a node that still had the values.
  if (require_log_ends(resolve_cluster(common)).groups_by_node != ends.groups_by_node)
    throw failure(exit_code::unhealthy, "a node has joined or a partition has moved during the compaction",
                  compact_again);
  if (!leftovers.empty())
    throw failure(
        exit_code::unhealthy, "the nodes are compacted, but deleted values may remain in " + leftovers,
        "delete the folders that `rebuild` has set aside, or wait until the backup or move has ended");
  return print_result(common, {{"compacted", nodes}},
                      "deleted values are removed from the files of all nodes");
}

}  // namespace

void declare_compact_command(command_registry& commands) {
  struct arguments {
    std::chrono::seconds wait{3600};
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command =
      commands.add({help_topic::data, 50}, "compact", "Remove deleted values from the files of all nodes",
                   [&](const common_options& common) { return run_compact(common, args.wait); });
  set_details(command,
              "Rewrites the logs, snapshots and keys of one node after the other, while the cluster serves.\n"
              "All nodes must be up. Backups are not changed.");
  add_wait_option(command, args.wait, "Seconds to wait for each node");
}

}  // namespace bulwark::cluster
