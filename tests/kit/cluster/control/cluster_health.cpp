// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_health.hpp"

#include <algorithm>

#include "keyed/served_shards.hpp"

namespace bulwark::testkit::detail {

namespace {

std::string find_wrong_view(const cluster_state& cluster, const node_process& observer) {
  const auto group = observer.branches().board()->latest();
  const auto& running = cluster.running_processes();
  for (const auto id : cluster.node_ids()) {
    const auto* entry = group ? group->nodes().find(id) : nullptr;
    const auto process = std::ranges::find(running, id, &node_process::id);
    if (process == running.end()) {
      if (entry && entry->is_live()) return observer.name() + " does not see " + node_name(id) + " as down";
    } else if (!entry || entry->state != member_state::up || entry->life != (*process)->branches().life()) {
      return observer.name() + " does not see " + node_name(id) + " as up";
    }
  }
  return {};
}

std::string find_moving_keys(const cluster_state& cluster) {
  std::map<std::string, std::vector<std::size_t>> shards_by_host_path;
  for (const auto* process : cluster.running_processes())
    for (const auto& [path, state] : process->children())
      if (path.starts_with("app/keyed-") && path.ends_with("/host"))
        shards_by_host_path[path].push_back(consensus::keys::served_shards(process->find(path)).count());
  for (const auto& [path, counts] : shards_by_host_path) {
    // A service that only some nodes have may be waiting for the rest of an upgrade.
    if (counts.size() < cluster.running_processes().size()) continue;
    std::size_t total = 0;
    for (const auto count : counts) total += count;
    const auto [fewest, most] = std::ranges::minmax(counts);
    if (total != consensus::keys::shard_count || most > fewest + 1)
      return "the keys of " + path + " are moving";
  }
  return {};
}

}  // namespace

std::uint32_t agreed_leader(const cluster_state& cluster) {
  const auto& running = cluster.running_processes();
  for (const auto* process : running) {
    if (process->is_paused || process->leader() != process->id()) continue;
    const auto followers = std::ranges::count(running, process->id(), &node_process::leader);
    if (2 * followers > cluster.voter_count()) return process->id();
  }
  return 0;
}

std::shared_ptr<const membership_group> newest_group(const cluster_state& cluster) {
  const auto progress = [](const membership_group& group) {
    return std::pair{group.nodes().view(), group.names().revision()};
  };
  std::shared_ptr<const membership_group> newest;
  for (const auto* process : cluster.running_processes()) {
    const auto group = process->branches().board()->latest();
    if (group && (!newest || progress(*group) > progress(*newest))) newest = group;
  }
  return newest;
}

std::uint32_t find_key_host(const cluster_state& cluster, const std::string& service,
                            const std::string& key) {
  for (const auto* process : cluster.running_processes()) {
    const auto host = process->find("app/keyed-" + service + "/host");
    if (consensus::keys::served_shards(host)[consensus::keys::shard_of(key)]) return process->id();
  }
  return 0;
}

std::string find_instability(const cluster_state& cluster) {
  for (const auto* process : cluster.running_processes())
    if (!process->is_live()) return process->name() + " is starting, paused or draining";
  const auto leader = agreed_leader(cluster);
  if (leader == 0) return "no leader has a majority";
  for (auto* process : cluster.running_processes()) {
    if (process->leader() != leader) return process->name() + " does not follow " + node_name(leader);
    if (auto problem = find_wrong_view(cluster, *process); !problem.empty()) return problem;
    for (const auto& warning : process->local<node_warnings>().all())
      if (warning.bars >= warning_bar::voting) return process->name() + ": " + warning.text;
  }
  return find_moving_keys(cluster);
}

}  // namespace bulwark::testkit::detail
