// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

exit_code run_pause(const common_options& common, const std::string& node) {
  return act_on_node(common, node, {{"do", "pause"}}, "paused", std::max(common.timeout, 2000ms));
}

void declare_pause_command(command_registry& commands) {
  auto& node = commands.make_arguments<std::string>();
  auto& command =
      commands.add({help_topic::faults, 20}, "pause", "Freeze a node's process (SIGSTOP) until `resume`",
                   [&](const common_options& common) { return run_pause(common, node); });
  set_details(command, "Works only on the machine where `bulwark up` runs the cluster.");
  add_node_argument(command, node);
}

}  // namespace bulwark::cluster
