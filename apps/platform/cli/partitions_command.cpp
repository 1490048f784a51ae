// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "admin/partition_view.hpp"
#include "cli/command_options.hpp"
#include "cli/command_output.hpp"
#include "cli/command_registry.hpp"

namespace bulwark::cluster {

namespace {

exit_code run_partitions(const common_options& common) {
  const auto directory = resolve_cluster(common);
  const auto view = observe(directory, common.timeout);
  if (std::ranges::none_of(view.nodes, &node_view::answered)) throw nobody_answers(directory);
  const auto partitions = partitions_in(view);
  if (common.json)
    std::cout << pretty(nlohmann::json(partitions));
  else if (partitions.count == 0)
    std::cout << "The cluster has no partitions, so every node stores all data.\n";
  else
    std::cout << partitions_table(view, colour_for(common));
  return exit_code::ok;
}

}  // namespace

void declare_partitions_command(command_registry& commands) {
  commands.add({help_topic::monitor, 25}, "partitions", "Show which nodes store and lead each partition",
               run_partitions);
}

}  // namespace bulwark::cluster
