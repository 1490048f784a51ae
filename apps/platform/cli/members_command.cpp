// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/members_view.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

exit_code run_members(const common_options& common) {
  const auto directory = resolve_cluster(common);
  const auto responses = told_by_all(directory, R"({"do":"members"})", common.timeout);
  const auto report = show_members(responses, common.json, colour_for(common));
  std::cout << report.text << std::flush;
  if (report.any) return report.all_are_up ? exit_code::ok : exit_code::unhealthy;
  throw nobody_answers(directory);
}

void declare_members_command(command_registry& commands) {
  auto& command = commands.add({help_topic::monitor, 80}, "members",
                               "Show which nodes the cluster considers up, down or removed", run_members);
  set_details(command,
              "Exits with 1 unless all members are up. To see which nodes vote, use `bulwark member list`.");
}

}  // namespace bulwark::cluster
