// SPDX-License-Identifier: BSD-3-Clause
#include "admin/partition_view.hpp"

#include <algorithm>

#include "admin/advice.hpp"
#include "admin/json_fields.hpp"
#include "admin/storage_view.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/table.hpp"

namespace bulwark::cluster {

namespace {

/// From this size on, partitions at least halve the data on each node.
constexpr std::size_t nodes_to_suggest_partitions = 6;

partition_view partitions_seen_by(const node_view& node) try {
  return parse_object(node.status_line).value("partitions", partition_view{});
} catch (const nlohmann::json::exception&) {
  return {};
}

std::size_t voters_in_sync(const partition_row& partition, const std::string& without) {
  const auto counts = [&](const auto& replica) {
    return replica.first != without && replica.second == "in_sync";
  };
  return static_cast<std::size_t>(std::ranges::count_if(partition.replicas, counts));
}

table::cell replica_cell(const partition_row& partition, const std::string& node) {
  if (!partition.replicas.contains(node)) return {"·", tint::dim};
  if (partition.replicas.at(node) == "down") return {"down", tint::bad};
  if (node == partition.moving_to) return {"joining", tint::warn};
  if (node == partition.moving_from) return {"leaving", tint::warn};
  if (node == partition.leader) return {"leader", tint::good};
  if (partition.replicas.at(node) == "in_sync") return {"copy"};
  return {partition.leader.empty() ? "waiting" : "behind", tint::warn};
}

void suggest_partitions(const cluster_view& view, verdict& result) {
  const auto has_tables = [](const node_view& node) {
    return field<bool>(parse_object(node.status_line), "has_keys_or_jobs") == true;
  };
  if (std::cmp_greater_equal(std::ranges::count_if(view.nodes, has_tables), nodes_to_suggest_partitions))
    result.notes.push_back(
        "every node stores all keys and jobs; the command `partition` would leave each with 3/" +
        std::to_string(view.nodes.size()) + " of them");
}

void note_move(const partition_row& partition, verdict& result) {
  if (partition.moving_to.empty()) return;
  const auto route = " from " + partition.moving_from + " to " + partition.moving_to;
  const auto age = std::to_string(partition.moving_for_s) + " s";
  if (!partition.move_is_stuck)
    return result.notes.push_back("the partition " + partition.name + " is moving" + route + ", for " + age +
                                  " so far");
  result.problems.push_back("the move of the partition " + partition.name + route + " is stuck; it began " +
                            age + " ago");
  result.advice[result.problems.back()] = "Check the disk and the network of " + partition.moving_to +
                                          ". The cluster tries another node by itself, if there is one.";
}

void note_zones(const cluster_view& view, const partition_view& partitions, verdict& result) {
  std::map<std::string, std::string> groups_by_zone;
  for (const auto& node : view.nodes)
    if (const auto zone = field<std::string>(parse_object(node.status_line), "critical_zone");
        zone && node.leader == node.id)
      groups_by_zone[*zone] = " the cluster's voters";
  for (const auto& partition : partitions.list)
    if (!partition.critical_zone.empty()) {
      auto& groups = groups_by_zone[partition.critical_zone];
      groups += (groups.empty() ? " " : ", ") + partition.name;
    }
  for (const auto& [zone, groups] : groups_by_zone)
    result.notes.push_back("these have most of their copies in the zone " + one_line(zone) +
                           ", and stop if it fails:" + groups + "; add a node in another zone");
}

}  // namespace

partition_view partitions_in(const cluster_view& view) {
  partition_view best;
  std::pair<std::ptrdiff_t, std::uint64_t> best_rank{-1, 0};
  for (const auto& node : view.nodes) {
    auto seen = partitions_seen_by(node);
    const auto serving =
        std::ssize(seen.list) - std::ranges::count(seen.list, std::string{}, &partition_row::leader);
    const std::pair rank{serving, node.applied.value_or(0)};
    if (seen.count == 0 || rank <= best_rank) continue;
    best = std::move(seen);
    best_rank = rank;
  }
  for (auto& partition : best.list)
    for (const auto& node : view.nodes)
      if ((node.state == "down" || node.state == "paused") && partition.replicas.contains(node.id))
        partition.replicas[node.id] = "down";
  return best;
}

void judge_partitions(const cluster_view& view, verdict& result) {
  const auto partitions = partitions_in(view);
  note_zones(view, partitions, result);
  if (partitions.count == 0) return suggest_partitions(view, result);
  std::string unavailable, degraded;
  for (const auto& partition : partitions.list) {
    // The node that drives a split reports it if keys have to wait for long.
    if (std::ranges::contains(partitions.forming, partition.name)) continue;
    if (partition.leader.empty())
      unavailable += ' ' + partition.name;
    else if (voters_in_sync(partition, {}) < partitions.copies)
      degraded += ' ' + partition.name;
    note_move(partition, result);
  }
  if (!unavailable.empty()) {
    result.problems.push_back("these partitions have no leader, so their requests fail:" + unavailable);
    result.advice[result.problems.back()] =
        "Start the nodes that `bulwark partitions` shows as down. The other partitions keep serving. " +
        advice_on_rescue(view);
  }
  if (!degraded.empty())
    result.notes.push_back("these partitions have a replica that is down or catching up:" + degraded);
  if (const auto splits = describe_splits(partitions); !splits.empty()) result.notes.push_back(splits);
  for (const auto& state : partitions.migrating)
    result.notes.push_back("the state " + state + " is moving to the partitions");
}

std::string describe_splits(const partition_view& partitions) {
  if (partitions.count < partitions.wanted)
    return "the partitions are splitting, and there are " + std::to_string(partitions.count) + " of " +
           std::to_string(partitions.wanted);
  std::string names;
  for (const auto& name : partitions.forming) names += ' ' + name;
  return names.empty() ? "" : "these partitions are being created:" + names;
}

std::string find_degraded_partition(const partition_view& partitions) {
  for (const auto& partition : partitions.list) {
    if (partition.leader.empty()) return "the partition " + partition.name + " has no leader";
    if (voters_in_sync(partition, {}) < partitions.copies)
      return "a replica of the partition " + partition.name + " is down or catching up";
  }
  return {};
}

std::string find_stopped_partition(const partition_view& partitions, const std::string& node) {
  const auto is_down = [](const auto& replica) { return replica.second == "down"; };
  for (const auto& partition : partitions.list)
    if (partition.replicas.contains(node) &&
        2 * static_cast<std::uint32_t>(std::ranges::count_if(partition.replicas, is_down)) >=
            partitions.copies &&
        partition.leader.empty())
      return partition.name;
  return {};
}

void require_partitions_without(const cluster_view& view, const std::string& node) {
  const auto partitions = partitions_in(view);
  for (const auto& partition : partitions.list)
    if (partition.replicas.contains(node) && voters_in_sync(partition, node) <= partitions.copies / 2)
      throw failure(exit_code::no_quorum,
                    "without " + node + ", the partition " + partition.name + " has no majority",
                    "wait until `bulwark partitions` shows its other replicas as copies");
}

std::pair<std::size_t, std::size_t> replicas_and_leaders(const partition_view& partitions,
                                                         const std::string& node) {
  std::pair<std::size_t, std::size_t> counts;
  for (const auto& partition : partitions.list) {
    counts.first += partition.replicas.count(node);
    if (partition.leader == node) ++counts.second;
  }
  return counts;
}

std::string partitions_table(const cluster_view& view, bool colour) {
  std::vector<table::column> columns{{"PARTITION"}};
  for (const auto& node : view.nodes) columns.push_back({node.id});
  columns.push_back({"SIZE", table::align::right});
  columns.push_back({"REQUESTS/S", table::align::right});
  table output{std::move(columns)};
  auto rows = partitions_in(view).list;
  std::stable_partition(rows.begin(), rows.end(),
                        [](const partition_row& row) { return row.name != "jobs"; });
  for (const auto& partition : rows) {
    std::vector<table::cell> cells{{partition.name}};
    for (const auto& node : view.nodes) cells.push_back(replica_cell(partition, node.id));
    const bool is_known = !partition.leader.empty();
    cells.push_back({is_known ? size_text(partition.bytes) : "-"});
    cells.push_back({is_known ? std::to_string(partition.requests_per_s) : "-"});
    output.add(std::move(cells));
  }
  return output.render(colour);
}

}  // namespace bulwark::cluster
