// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/members_view.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

exit_code run_services(const common_options& common) {
  const auto directory = resolve_cluster(common);
  const auto report = show_services(told_by_all(directory, R"({"do":"members"})", common.timeout),
                                    common.json, colour_for(common));
  if (!report) throw nobody_answers(directory);
  std::cout << *report << std::flush;
  return exit_code::ok;
}

void declare_services_command(command_registry& commands) {
  commands.add({help_topic::application, 10}, "services",
               "List the named services and the nodes that run them", run_services);
}

}  // namespace bulwark::cluster
