// SPDX-License-Identifier: BSD-3-Clause
#include "advice.hpp"

#include <algorithm>

#include "admin/partition_view.hpp"

namespace bulwark::cluster {

std::string advice_on_node(const cluster_view& view, const node_view& node, bool has_quorum) {
  if (node.state == "starting" || node.state == "draining") return "This is temporary; no action is needed.";
  if (node.started_by == node_starter::launcher) {
    const auto log = "`bulwark logs " + node.id + "`";
    if (node.state == "up") return "It may be overloaded, or run an earlier release. See " + log + '.';
    if (node.state == "paused") return "`bulwark resume " + node.id + "` lets it continue.";
    return "If it does not come back, see " + log + ". `bulwark restart " + node.id +
           "` starts a node that was stopped.";
  }
  if (node.state == "up")
    return "Its peers can reach it. Check DNS and the network between here and " + node.listen +
           ", and the load there.";
  auto advice = "Check its machine (" + node.listen + ") and its log there, and start it again.";
  if (node.started_by != node_starter::joining || !has_quorum) return advice;
  if (const auto partition = find_stopped_partition(partitions_in(view), node.id); !partition.empty())
    return advice + " It can be neither replaced nor retired while the partition " + partition +
           " has no majority.";
  advice += " If the machine is lost, `bulwark invite --replaces " + node.id +
            "` prints the join command for a new one, ";
  const bool leaves_one_voter = view.nodes.size() == 3;
  if (leaves_one_voter)
    return advice + "or `bulwark retire " + node.id + " --force` continues without it, with a single voter.";
  return advice + "or `bulwark retire " + node.id + "` continues without it.";
}

std::string advice_without_quorum(const cluster_view& view) {
  const std::string effect = partitions_in(view).count == 0
                                 ? "Reads and writes fail until more voters are up."
                                 : "Partitions that have a majority still accept writes; everything else "
                                   "fails until more voters are up.";
  const auto rescue = advice_on_rescue(view);
  return effect + " Start them, or repair the network." + (rescue.empty() ? "" : ' ' + rescue);
}

std::string advice_on_rescue(const cluster_view& view) {
  const auto survivor = std::ranges::max_element(view.nodes, {}, &node_view::applied);
  if (survivor == view.nodes.end() || !survivor->answered || survivor->started_by == node_starter::options)
    return {};
  std::string advice = "If they are lost for good, ";
  if (partitions_in(view).count > 0)
    advice += "first stop all clients, because later writes would be missing from the backup. Then ";
  advice += "run `bulwark snapshot save FILE --from " + survivor->id + "`, ";
  if (survivor->started_by == node_starter::launcher)
    return advice + "then `bulwark down` and `bulwark up --restore FILE --dir NEW`.";
  return advice +
         "stop the remaining nodes, and restore it with `bulwark create NAME --restore FILE --data NEW`.";
}

std::string advice_to_start(bool has_launcher) {
  if (has_launcher) return "`bulwark up` starts the cluster";
  return "start the nodes on their machines: through their service, or with `bulwark node` and the "
         "same --data as before";
}

}  // namespace bulwark::cluster
