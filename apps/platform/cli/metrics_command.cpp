// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/metrics_view.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

exit_code run_metrics(const common_options& common) {
  if (common.json)
    throw failure(exit_code::usage, "metrics are available only in the Prometheus text format",
                  "leave -o json out");
  const auto directory = resolve_cluster(common);
  const auto statuses = told_by_all(directory, R"({"do":"status"})", common.timeout);
  const auto trees = told_by_all(directory, R"({"do":"tree"})", common.timeout);
  const auto application_metrics = told_by_all(directory, R"({"do":"application_metrics"})", common.timeout);
  std::cout << all_metrics_text(statuses, trees, application_metrics) << std::flush;
  const bool has_response =
      std::ranges::any_of(statuses, [](const auto& status) { return !status.second.empty(); });
  return has_response ? exit_code::ok : exit_code::unreachable;
}

void declare_metrics_command(command_registry& commands) {
  commands.add({help_topic::monitor, 90}, "metrics",
               "Print the metrics of all nodes in the Prometheus text format", run_metrics);
}

}  // namespace bulwark::cluster
