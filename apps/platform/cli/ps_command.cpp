// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/advice.hpp"
#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

exit_code run_ps(const common_options& common) {
  const auto view = observe(resolve_cluster(common), common.timeout);
  std::cout << (common.json ? ps_json(view) : ps_table(view, colour_for(common))) << std::flush;
  if (view.launched || (!view.has_launcher && view.any_answer())) return exit_code::ok;
  if (!view.has_launcher)
    throw failure(exit_code::unreachable, "no node of " + view.cluster + " answers", advice_to_start(false));
  throw failure(exit_code::unreachable,
                "the launcher of " + view.directory + " does not answer: " + view.launcher_error,
                "`bulwark up` starts the cluster");
}

void declare_ps_command(command_registry& commands) {
  commands.add({help_topic::monitor, 20}, "ps",
               "List the nodes with their state, role and replication progress", run_ps);
}

}  // namespace bulwark::cluster
