// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/health.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

exit_code run_status(const common_options& common) {
  const auto view = observe(resolve_cluster(common), common.timeout);
  const auto verdict = judge(view);
  std::cout << (common.json ? status_json(view, verdict) : status_text(view, verdict, colour_for(common)))
            << std::flush;
  return verdict.code;
}

void declare_status_command(command_registry& commands) {
  auto& command = commands.add({help_topic::monitor, 10}, "status",
                               "Check the cluster's health and explain any problems", run_status);
  set_details(
      command,
      "Reports the leader, lagging nodes, broken connections, and whether enough voters are up (a quorum).\n"
      "Exits with 0 if the cluster is healthy, 1 if it is unhealthy, 3 if it is unreachable, 4 without a "
      "quorum.");
}

}  // namespace bulwark::cluster
