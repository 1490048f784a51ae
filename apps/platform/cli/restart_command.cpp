// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "admin/cluster_contact.hpp"
#include "admin/cluster_wait.hpp"
#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

exit_code run_restart(const common_options& common, const std::string& node) {
  const auto code =
      act_on_node(common, node, {{"do", "restart"}}, "restarted", std::max(common.timeout, 120000ms));
  await_connections(resolve_cluster(common));
  return code;
}

void declare_restart_command(command_registry& commands) {
  auto& node = commands.make_arguments<std::string>();
  auto& command = commands.add({help_topic::maintain, 10}, "restart",
                               "Restart a node gracefully and wait until it is ready",
                               [&](const common_options& common) { return run_restart(common, node); });
  add_node_argument(command, node);
}

}  // namespace bulwark::cluster
