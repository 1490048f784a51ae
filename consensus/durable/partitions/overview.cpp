// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/overview.hpp"

#include "bulwark/actors/part_metrics.hpp"
#include "partitions/map_planning.hpp"

namespace bulwark::consensus::partitions {

namespace {

replica_health health_of(const placement::census& census, std::uint32_t node, std::uint32_t partition) {
  if (!census.find(node)) return replica_health::down;
  return census.is_in_sync(node, partition) ? replica_health::in_sync : replica_health::catching_up;
}

}  // namespace

partition_overview overview_of(const partition_context& context) {
  const auto shards = context.directory->shards();
  partition_overview overview{.has_tables = !context.tables.empty(),
                              .count = shards.count,
                              .is_recovering = context.directory->is_recovering};
  const auto layout = context.directory->layout();
  const auto& map = layout->map;
  if (map.partitions.empty()) return overview;
  const auto census = context.directory->census();
  const auto view = current_view(context);
  const auto moves = context.directory->moves();
  overview.wanted_count = std::max(shards.count, map.splits.wanted_count);
  for (const auto child : map.splits.unfinished)
    overview.forming_partitions.push_back(partition_name(child, shards));
  overview.is_balanced = map.splits.unfinished.empty() && map.shards().count == overview.wanted_count &&
                         !placement::plan_next(map, view);
  for (std::uint32_t index = 0; index < map.partitions.size() && index <= shards.count; ++index) {
    const auto& entry = map.partitions[index];
    partition_status status{partition_name(index, shards), census->leader_of(index)};
    status.shards = shards.shards_of(index);
    for (const auto& replica : entry.replicas)
      status.replicas[number(replica.node)] = health_of(*census, number(replica.node), index);
    if (entry.move) {
      status.move_source = number(entry.move->source);
      status.move_target = number(entry.move->target);
      status.move_age = std::chrono::floor<std::chrono::seconds>(moves.age_of(index));
      status.is_move_stuck = moves.is_stuck(index);
    }
    status.critical_zone = placement::critical_zone(entry.reported.voters, view);
    if (const auto* leader = census->find(status.leader, index)) {
      status.data_bytes = leader->data_bytes;
      status.requests_per_second = leader->requests_per_second;
    }
    overview.copies = static_cast<std::uint32_t>(entry.replicas.size()) - (entry.move ? 1 : 0);
    if (entry.move || status.leader != number(entry.preferred_leader)) overview.is_balanced = false;
    overview.partitions.push_back(std::move(status));
  }
  for (const auto& table : context.tables)
    if (!layout->migrated_tables.contains(table.name)) overview.migrating_tables.push_back(table.name);
  return overview;
}

void publish_metrics(const partition_overview& overview, std::uint32_t self) {
  std::vector<metric_sample> samples;
  for (const auto& partition : overview.partitions) {
    const auto add = [&](const char* name, const char* help, auto value) {
      samples.push_back({name, help, "partition", partition.name, static_cast<double>(value)});
    };
    const auto in_sync = std::ranges::count_if(
        partition.replicas, [](const auto& replica) { return replica.second == replica_health::in_sync; });
    add("bulwark_partition_available", "1 if this node reaches a leader of the partition.",
        partition.leader != 0);
    add("bulwark_partition_missing_replicas", "Replicas of the partition that are down or catching up.",
        std::max<std::ptrdiff_t>(overview.copies - in_sync, 0));
    add("bulwark_partition_moving", "1 while a replica of the partition moves to another node.",
        partition.move_target != 0);
    add("bulwark_partition_move_stuck_seconds",
        "The age of the partition's move while it is stuck, or else 0.",
        partition.is_move_stuck ? partition.move_age.count() : 0);
    add("bulwark_partition_shares_zone", "1 if the loss of one zone would stop the partition.",
        !partition.critical_zone.empty());
    if (partition.leader == self) {
      add("bulwark_partition_data_bytes", "Size of the partition's keys or unfinished jobs.",
          partition.data_bytes);
      add("bulwark_partition_requests_per_second", "Recent rate of requests to the partition.",
          partition.requests_per_second);
    }
    if (partition.replicas.contains(self))
      add("bulwark_partition_leader", "1 if this node's replica leads the partition.",
          partition.leader == self);
  }
  publish_part_metrics("partitions", std::move(samples));
}

}  // namespace bulwark::consensus::partitions
