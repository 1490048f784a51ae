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

std::string find_moving_partitions(const cluster_state& cluster, const node_process& observer) {
  const auto overview = observer.partitions().overview();
  if (!overview.is_balanced)
    return observer.name() + " sees partitions that are moving, or that have no leader";
  for (const auto& partition : overview.partitions)
    for (const auto& [node, health] : partition.replicas)
      if (health != consensus::replica_health::in_sync &&
          std::ranges::count(cluster.running_processes(), node, &node_process::id) > 0)
        return node_name(node) + " is catching up with the partition " + partition.name;
  for (const auto& table : overview.migrating_tables) {
    // A service that only some nodes have stays in the root for the rest of an upgrade.
    const auto has_table = [&](const node_process* process) {
      return bool{process->branches().services().own_state(table)};
    };
    if (std::ranges::all_of(cluster.running_processes(), has_table))
      return table + " is moving to the partitions";
  }
  for (const auto& [path, state] : observer.children()) {
    if (!path.starts_with("app/keyed-") || !path.ends_with("/host") || !overview.migrating_tables.empty())
      continue;
    for (const auto& partition : overview.partitions) {
      const auto host = path + '-' + partition.name;
      if (partition.leader == observer.id() &&
          consensus::keys::served_shards(observer.find(host)) != partition.shards)
        return "the keys of " + host + " are moving";
    }
  }
  return {};
}

std::string find_moving_keys(const cluster_state& cluster) {
  const auto is_partitioned = [](const node_process* process) {
    return process->partitions().is_partitioned();
  };
  if (std::ranges::any_of(cluster.running_processes(), is_partitioned)) {
    for (const auto* process : cluster.running_processes())
      if (auto problem = find_moving_partitions(cluster, *process); !problem.empty()) return problem;
    return {};
  }
  std::map<std::string, std::vector<std::size_t>> shards_by_host_path;
  std::size_t yielding = 0;
  for (auto* process : cluster.running_processes()) {
    const auto yields = [](const node_warning& warning) {
      return warning.about == "probation" && warning.bars == warning_bar::leading;
    };
    if (std::ranges::any_of(process->local<node_warnings>().all(), yields)) {
      ++yielding;
      continue;
    }
    for (const auto& [path, state] : process->children())
      if (path.starts_with("app/keyed-") && path.ends_with("/host"))
        shards_by_host_path[path].push_back(consensus::keys::served_shards(process->find(path)).count());
  }
  for (const auto& [path, counts] : shards_by_host_path) {
    // A service that only some nodes have may be waiting for the rest of an upgrade.
    if (counts.size() + yielding < cluster.running_processes().size()) continue;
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
    const auto shard = consensus::keys::shard_of(key);
    const auto serves = [&](const std::string& host) {
      return consensus::keys::served_shards(process->find(("app/keyed-" + service + '/').append(host)))
          .test(shard);
    };
    const auto has_key = [&](const auto& partition) { return serves("host-" + partition.name); };
    if (serves("host") || std::ranges::any_of(process->partitions().overview().partitions, has_key))
      return process->id();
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
