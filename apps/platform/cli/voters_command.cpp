// SPDX-License-Identifier: BSD-3-Clause
#include <array>

#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/table.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

exit_code run_voters(const common_options& common, const std::string& count) {
  const auto contact = require_contact(common);
  if (!count.empty())
    contact->require({}, {{"do", "voters"}, {"count", count == "manual" ? 0 : std::stoi(count)}});
  const auto registry = contact->refresh();
  const auto view = observe(resolve_cluster(common), common.timeout);
  const auto group = voting_in(view);
  constexpr std::array standings{"joining", "in", "leaving", "leaving"};
  table rows{{{"NODE"}, {"ADDRESS"}, {"ZONE"}, {"STANDING"}, {"VOTES"}}};
  auto nodes = nlohmann::ordered_json::array();
  for (const auto& [number, node] : registry.nodes) {
    const auto id = name_of_node(number);
    const auto* standing = standings.at(static_cast<std::size_t>(node.is));
    rows.add({{id},
              {node.at.address},
              {node.at.zone.empty() ? "-" : node.at.zone},
              {standing},
              {group.votes(id) ? "yes" : "no"}});
    nodes.push_back({{"id", id},
                     {"address", node.at.address},
                     {"zone", node.at.zone},
                     {"standing", standing},
                     {"votes", group.votes(id)}});
  }
  const auto rule = registry.voters == 0
                        ? "chosen by hand"
                        : "chosen by the cluster, " + std::to_string(registry.voters) + " at most";
  auto text = describe_voters(group) + "; voters are " + rule + '\n' + rows.render(false);
  text.pop_back();
  return print_result(common, {{"voters", group.voters}, {"voters_max", registry.voters}, {"nodes", nodes}},
                      text);
}

void declare_voters_command(command_registry& commands) {
  auto& count = commands.make_arguments<std::string>();
  auto& command = commands.add({help_topic::deploy, 50}, "voters",
                               "List the nodes' addresses, zones and votes, or limit the number of voters",
                               [&](const common_options& common) { return run_voters(common, count); });
  set_details(command, "Voters are the nodes that elect the leader and confirm writes.");
  command.add_option("COUNT", count, "Maximum number of voters, or manual to choose them with `member`")
      ->check(CLI::IsMember({"1", "3", "5", "manual"}));
}

}  // namespace bulwark::cluster
