// SPDX-License-Identifier: BSD-3-Clause
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/partition_view.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

namespace {

/// Lists the partitions that still lack the copy which the node had, each after a space.
std::string partitions_lacking(const cluster_view& view, const std::string& node) {
  std::string names;
  for (const auto& partition : partitions_in(view).list)
    if (partition.replicas.contains(node)) names += ' ' + partition.name;
  return names;
}

/// A node that is down is retired at once, and its copies are rebuilt afterwards.
cluster_view await_copies(const common_options& common, const std::string& node,
                          std::chrono::steady_clock::time_point deadline) {
  const auto problem = node + " has left, but these partitions still lack its copy:";
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{200})) {
    auto view = observe(resolve_cluster(common), common.timeout);
    const auto lacking = partitions_lacking(view, node);
    if (lacking.empty() || view.nodes.size() < partitions_in(view).copies) return view;
    if (std::chrono::steady_clock::now() >= deadline)
      throw failure(exit_code::unhealthy, problem + lacking,
                    "the cluster keeps rebuilding them in the background; see `bulwark status`");
  }
}

exit_code cancel_retirement(const common_options& common, const std::string& node) {
  require_contact(common)->require({}, {{"do", "cancel_retire"}, {"node", require_node_number(node)}});
  return print_result(common, {{"node", node}, {"done", "stays"}}, node + " stays in the cluster");
}

}  // namespace

exit_code run_retire(const common_options& common, const std::string& node, bool forced,
                     std::chrono::seconds timeout) {
  const auto number = require_node_number(node);
  const auto contact = require_contact(common);
  auto registry = contact->refresh();
  // If this command uses the retiring node's certificate, it loses access before it can see the result.
  const bool is_self = contact->node() == number;
  contact->require({}, {{"do", "retire"}, {"node", number}, {"force", forced}});
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!registry.is_retired(number)) {
    if (std::chrono::steady_clock::now() >= deadline)
      throw failure(
          exit_code::unhealthy, node + " is not retired yet; the cluster keeps trying in the background",
          "other running nodes must be able to take over its vote and its data: see `bulwark voters`, and "
          "`bulwark partitions` for data that is still moving; `bulwark retire " +
              node + " --cancel` keeps the node");
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
    try {
      registry = contact->refresh();
    } catch (const failure& problem) {
      if (is_self && problem.code() != exit_code::unreachable) break;
    }
  }
  if (is_self) return print_result(common, {{"node", node}, {"done", "retired"}}, node + " is retired");
  const auto view = await_copies(common, node, deadline);
  const auto group = voting_in(view);
  nlohmann::ordered_json result{{"node", node}, {"done", "retired"}, {"voters", group.voters}};
  auto text = node + " is retired; " + describe_voters(group);
  if (const auto lacking = partitions_lacking(view, node); !lacking.empty()) {
    result["lacks_copies"] = true;
    text += "; until another node joins, these partitions lack a copy:" + lacking;
  }
  return print_result(common, result, text);
}

void declare_retire_command(command_registry& commands) {
  struct arguments {
    std::string node;
    bool force = false;
    bool cancel = false;
    std::chrono::seconds wait = default_wait;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command =
      commands.add({help_topic::deploy, 60}, "retire", "Remove a node from the cluster permanently",
                   [&](const common_options& common) {
                     return args.cancel ? cancel_retirement(common, args.node)
                                        : run_retire(common, args.node, args.force, args.wait);
                   });
  set_details(command,
              "The node may be up or down. Its vote, services and partitions move to other nodes first.");
  add_node_argument(command, args.node);
  auto* force =
      command.add_flag("--force", args.force, "Retire the node even if only one voter would remain");
  command.add_flag("--cancel", args.cancel, "Keep a node whose retirement has not finished")->excludes(force);
  add_wait_option(command, args.wait, "Seconds to wait for the node to leave");
}

}  // namespace bulwark::cluster
