// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <chrono>
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

using nlohmann::ordered_json;
using namespace std::chrono_literals;

namespace {

/// Longer than a node waits for its group.
constexpr std::chrono::milliseconds removal_limit = 5s;

}  // namespace

exit_code run_remove(const common_options& common, const std::string& node) {
  const auto directory = resolve_cluster(common);
  const auto config = require_config(directory);
  require_node(config, node);
  const ordered_json request{{"do", "remove_member"}, {"node", node}};
  for (const auto& one : config.nodes) {
    const auto answer =
        ask(to_node(directory, one.id, compact(request)), std::max(common.timeout, removal_limit));
    if (!answer.ok()) continue;  // it may be said twice
    const auto told = parse_object(answer.line);
    if (!field<bool>(told, "ok").value_or(false))
      throw failure(exit_code::unhealthy, refusal_in(told),
                    "see `bulwark members`; `bulwark drain " + node + "` stops a node that is up");
    if (common.json)
      std::cout << compact({{"ok", true}, {"node", node}, {"done", "removed"}}) << std::endl;
    else
      std::cout << node << " removed" << std::endl;
    return exit_code::ok;
  }
  throw nobody_answers(directory);
}

void declare_remove_command(command_registry& commands) {
  auto& node = commands.make_arguments<std::string>();
  auto& command =
      commands.add({help_topic::maintain, 60}, "remove", "Mark a node that is down as not expected back",
                   [&](const common_options& common) { return run_remove(common, node); });
  set_details(
      command,
      "`bulwark status` stops reporting the node as a problem. It becomes a member again if it restarts.\n"
      "See also `bulwark member remove`, which takes away its vote, and `bulwark retire`, which is "
      "permanent.");
  add_node_argument(command, node);
}

}  // namespace bulwark::cluster
