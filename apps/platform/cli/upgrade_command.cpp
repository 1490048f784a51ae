// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "cli/command_output.hpp"
#include "cli/command_registry.hpp"
#include "cli/node_requests.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::milliseconds finalize_request_timeout{30'000};

/// The nodes turn the new features on one after the other. It is no error if one of them takes longer.
void await_finalization(const cluster_directory& directory, const common_options& common) {
  const auto is_pending = [](const node_view& node) {
    return std::ranges::contains(node.warnings, "upgrade", &warning_view::about);
  };
  for (int polls = 0; polls < 25 && std::ranges::any_of(observe(directory, common.timeout).nodes, is_pending);
       ++polls)
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
}

exit_code run_finalize(const common_options& common) {
  const auto directory = resolve_cluster(common);
  const auto view = observe(directory, std::max(common.timeout, std::chrono::milliseconds{2000}));
  if (!view.any_answer()) throw nobody_answers(directory);
  for (const auto& node : view.nodes)
    if (node.answered && !nlohmann::json::parse(node.status_line).contains("cluster_version"))
      throw failure(exit_code::unhealthy, node.id + " runs an earlier release",
                    "replace its executable, and run `bulwark rolling-restart`");
  const auto coordinator = std::ranges::find_if(view.nodes, &node_view::answered);
  if (coordinator == view.nodes.end())
    throw failure(exit_code::unreachable, "no node answers", "see `bulwark status`");
  const auto request = compact({{"do", "finalize_upgrade"}});
  const auto reply =
      require_answer(ask(to_node(directory, coordinator->id, request), finalize_request_timeout),
                     coordinator->id, "run the command again");
  await_finalization(directory, common);
  return print_result(common, {{"cluster_version", reply.at("cluster_version")}},
                      "the upgrade is finalized; earlier releases can no longer run this cluster");
}

}  // namespace

void declare_upgrade_command(command_registry& commands) {
  auto& group = commands.add_group({help_topic::maintain, 25}, "upgrade", "Complete an upgrade of bulwark");
  auto& command = commands.add_to(
      group, "finalize", "Turn on the features of this release, and rule out a rollback", run_finalize);
  set_details(command, "All nodes must be up and run this release. This cannot be undone.");
}

}  // namespace bulwark::cluster
