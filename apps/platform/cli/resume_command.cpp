// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

exit_code run_resume(const common_options& common, const std::string& node) {
  return act_on_node(common, node, {{"do", "resume"}}, "resumed", std::max(common.timeout, 2000ms));
}

void declare_resume_command(command_registry& commands) {
  auto& node = commands.make_arguments<std::string>();
  auto& command = commands.add({help_topic::faults, 30}, "resume", "Unfreeze a paused node (SIGCONT)",
                               [&](const common_options& common) { return run_resume(common, node); });
  set_details(command, "Works only on the machine where `bulwark up` runs the cluster.");
  add_node_argument(command, node);
}

}  // namespace bulwark::cluster
