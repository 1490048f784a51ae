// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/rebuild_plan.hpp"
#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

exit_code run_drain(const common_options& common, const std::string& node, bool forced) {
  const auto directory = resolve_cluster(common);
  require_node(require_config(directory), node);
  if (!forced) require_quorum_without(observe(directory, common.timeout), node);
  return act_on_node(common, node, {{"do", "hold"}, {"for_good", true}}, "drained and stopped",
                     std::max(common.timeout, 120000ms));
}

void declare_drain_command(command_registry& commands) {
  struct arguments {
    std::string node;
    bool force = false;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command =
      commands.add({help_topic::maintain, 30}, "drain", "Stop a node gracefully and leave it stopped",
                   [&](const common_options& common) { return run_drain(common, args.node, args.force); });
  set_details(command,
              "The node hands over leadership and finishes its requests first.\n"
              "In a local cluster, `bulwark restart NODE` starts it again.");
  add_node_argument(command, args.node);
  command.add_flag("--force", args.force, "Stop the node even if the cluster becomes unavailable without it");
}

}  // namespace bulwark::cluster
