// SPDX-License-Identifier: BSD-3-Clause
#include <thread>

#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

exit_code run_retire(const common_options& common, const std::string& node, bool forced,
                     std::chrono::seconds timeout) {
  const auto number = require_node_number(node);
  const auto contact = require_contact(common);
  auto registry = contact->refresh();
  // If this command uses the retiring node's certificate, it loses access before it can see the result.
  const bool is_self = contact->node() == number;
  contact->require({}, {{"do", "retire"}, {"node", number}, {"force", forced}});
  for (const auto deadline = std::chrono::steady_clock::now() + timeout; !registry.is_retired(number);) {
    if (std::chrono::steady_clock::now() >= deadline)
      throw failure(exit_code::unhealthy,
                    node + " is not retired yet; the cluster keeps trying in the background",
                    "another running node must be able to take over its vote: see `bulwark voters`, and "
                    "`bulwark partitions` for data that is still moving");
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
    try {
      registry = contact->refresh();
    } catch (const failure& problem) {
      if (is_self && problem.code() != exit_code::unreachable) break;
    }
  }
  if (is_self) return print_result(common, {{"node", node}, {"done", "retired"}}, node + " is retired");
  const auto group = voting_in(observe(resolve_cluster(common), common.timeout));
  return print_result(common, {{"node", node}, {"done", "retired"}, {"voters", group.voters}},
                      node + " is retired; " + describe_voters(group));
}

void declare_retire_command(command_registry& commands) {
  struct arguments {
    std::string node;
    bool force = false;
    std::chrono::seconds wait = default_wait;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command = commands.add(
      {help_topic::deploy, 60}, "retire", "Remove a node from the cluster permanently",
      [&](const common_options& common) { return run_retire(common, args.node, args.force, args.wait); });
  set_details(command,
              "The node may be up or down. Its vote, services and partitions move to other nodes first.");
  add_node_argument(command, args.node);
  command.add_flag("--force", args.force, "Retire the node even if only one voter would remain");
  add_wait_option(command, args.wait, "Seconds to wait for the node to leave");
}

}  // namespace bulwark::cluster
