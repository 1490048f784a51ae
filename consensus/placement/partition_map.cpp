// SPDX-License-Identifier: BSD-3-Clause
#include "partition_map.hpp"

#include <algorithm>
#include <set>

namespace bulwark::consensus::placement {

namespace {

bool contains(const std::vector<node_id>& nodes, node_id node) { return std::ranges::contains(nodes, node); }

void unassign(partition& entry, node_id node) {
  std::erase_if(entry.replicas, [node](const assignment& replica) { return replica.node == node; });
}

/// Ends the partition's move if the reported configuration decides its outcome.
void settle_move(partition_map& map, partition& entry) {
  if (!entry.move) return;
  const auto move = *entry.move;
  const bool has_completed = contains(entry.reported.voters, move.target);
  // A promotion remains possible for as long as the configuration with the learner is in force.
  const bool is_undone = move.is_cancelled && !contains(entry.reported.learners, move.target);
  if (!has_completed && !is_undone) return;
  unassign(entry, has_completed ? move.source : move.target);
  entry.move.reset();
  ++map.version;
}

bool change(partition_map& map, partition& entry, const start_move& command) {
  if (entry.move || !entry.find(command.source) || entry.find(command.target) ||
      command.target == node_id::none || map.is_pinned(command.partition))
    return false;
  entry.replicas.push_back({command.target, ++map.version});
  if (entry.is_founded())
    entry.move = replica_move{command.source, command.target};
  else
    unassign(entry, command.source);  // No replica has started yet.
  return true;
}

bool change(partition_map& map, partition& entry, const cancel_move&) {
  if (!entry.active_move()) return false;
  entry.move->is_cancelled = true;
  ++map.version;
  settle_move(map, entry);
  return true;
}

bool change(partition_map& map, partition& entry, const prefer_leader& command) {
  if (!contains(entry.reported.voters, command.node)) return false;
  entry.preferred_leader = command.node;
  ++map.version;
  return true;
}

bool change(partition_map& map, partition& entry, const register_replica& command) {
  const auto assigned = std::ranges::find(entry.replicas, command.replica.node, &assignment::node);
  if (assigned == entry.replicas.end() || assigned->version != command.replica.version) return false;
  assigned->disk = command.replica.disk;
  if (entry.is_founded() || std::ranges::contains(entry.replicas, disk_id::none, &assignment::disk))
    return true;
  entry.founders = entry.replicas;
  for (const auto& founder : entry.founders) entry.reported.voters.push_back(founder.node);
  ++map.version;
  return true;
}

bool change(partition_map& map, partition& entry, const report_configuration& command) {
  if (!entry.is_founded() || command.configuration.at <= entry.reported.at) return false;
  entry.reported = command.configuration;
  settle_move(map, entry);
  return true;
}

bool is_valid_group(const std::vector<node_id>& nodes) {
  const std::set<node_id> distinct{nodes.begin(), nodes.end()};
  return !nodes.empty() && distinct.size() == nodes.size() && !distinct.contains(node_id::none);
}

bool execute(partition_map& map, const create_partitions& command) {
  if (!map.partitions.empty() || command.nodes.empty() || !std::ranges::all_of(command.nodes, is_valid_group))
    return false;
  ++map.version;
  for (const auto& nodes : command.nodes) {
    auto& entry = map.partitions.emplace_back();
    entry.preferred_leader = nodes.front();
    for (const auto node : nodes) entry.replicas.push_back({node, map.version});
  }
  return true;
}

bool execute(partition_map& map, const split_root_keys& command) {
  if (command.plan.nodes.size() < 2 || !execute(map, command.plan)) return false;
  const auto count = map.shards().count;
  map.splits = {count, count};
  for (std::uint32_t index = 0; index < count; ++index) map.splits.unfinished.push_back(index);
  return true;
}

bool execute(partition_map& map, const split_root& command) {
  if (!execute(map, split_root_keys{command.plan})) return false;
  map.splits.unfinished.push_back(map.shards().jobs());
  return true;
}

bool execute(partition_map& map, const want_partitions& command) {
  const auto shards = map.shards();
  if (shards.count == 0 || command.count < shards.count || command.count > partitions_max) return false;
  map.splits.first_count = shards.first_count;
  map.splits.wanted_count = command.count;
  return true;
}

bool execute(partition_map& map, const begin_split& command) {
  const auto parent = map.next_parent();
  if (!parent || command.version != map.version) return false;
  ++map.version;
  partition child{.preferred_leader = map.partitions[*parent].preferred_leader};
  for (const auto& replica : map.partitions[*parent].replicas)
    child.replicas.push_back({replica.node, map.version});
  map.splits.unfinished.push_back(static_cast<std::uint32_t>(map.partitions.size()));
  map.partitions.push_back(std::move(child));
  return true;
}

bool execute(partition_map& map, const cancel_split& command) {
  const bool has_child = map.partitions.size() > map.shards().count + 1;
  if (!has_child || map.partitions.back().is_founded() || command.version != map.version) return false;
  ++map.version;
  map.partitions.pop_back();
  map.splits.unfinished.clear();
  return true;
}

bool execute(partition_map& map, const finish_split& command) {
  if (std::erase(map.splits.unfinished, command.partition) == 0) return false;
  ++map.version;
  return true;
}

template <class Command>
bool execute(partition_map& map, const Command& command) {
  if constexpr (requires { command.version; }) {
    if (command.version != map.version) return false;
  }
  return command.partition < map.partitions.size() && change(map, map.partitions[command.partition], command);
}

}  // namespace

const replica_move* partition::active_move() const { return move && !move->is_cancelled ? &*move : nullptr; }

const assignment* partition::find(node_id node) const {
  const auto found = std::ranges::find(replicas, node, &assignment::node);
  return found == replicas.end() ? nullptr : &*found;
}

shard_layout partition_map::shards() const {
  if (partitions.empty()) return {};
  const auto last = static_cast<std::uint32_t>(partitions.size() - 1);
  if (splits.first_count == 0) return {last, last};
  return {splits.first_count, last > splits.first_count && is_unfinished(last) ? last - 1 : last};
}

bool partition_map::is_unfinished(std::uint32_t index) const {
  return std::ranges::contains(splits.unfinished, index);
}

bool partition_map::is_pinned(std::uint32_t index) const {
  return std::ranges::any_of(splits.unfinished, [&](std::uint32_t child) {
    const auto parent = shards().parent_of(child);
    // Every node has the root, so any of them can take the place of a founder.
    return parent == index || (child == index && (parent != root_index || partitions[child].is_founded()));
  });
}

std::optional<std::uint32_t> partition_map::next_parent() const {
  const auto layout = shards();
  if (splits.wanted_count <= layout.count || !splits.unfinished.empty()) return std::nullopt;
  const auto parent = layout.parent_of(layout.count + 1);
  if (!partitions[parent].is_founded() || partitions[parent].move) return std::nullopt;
  return parent;
}

bool partition_map::apply(const map_command& command) {
  return std::visit([this](const auto& content) { return execute(*this, content); }, command);
}

}  // namespace bulwark::consensus::placement
