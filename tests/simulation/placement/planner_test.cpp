// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>
#include <algorithm>
#include <set>

#include "bulwark/actors/core/random.hpp"
#include "placement/planner.hpp"
#include "tier.hpp"

namespace bulwark::test {

namespace {

using namespace consensus;
using namespace consensus::placement;

/// Runs the planner against partitions that complete each move at once.
struct planned_cluster {
  planned_cluster(std::uint32_t node_count, std::uint32_t partitions, std::uint32_t zone_count,
                  std::uint32_t copies = 3)
      : zones{zone_count} {
    grow_to(node_count);
    map.apply(plan_partitions(nodes, partitions, copies).value());
    for (std::uint32_t index = 0; index < partitions; ++index)
      for (const auto& replica : map.partitions[index].replicas)
        map.apply(register_replica{index, {replica.node, replica.version, disk_id{1}}});
    settle();
  }

  void grow_to(std::size_t count) {
    for (std::uint32_t id = 1; id <= count; ++id)
      nodes.try_emplace(node_id{id}, node_info{.zone = std::to_string(id % zones)});
  }

  /// Returns the number of moves.
  std::size_t settle() {
    std::size_t moves = 0;
    for (std::size_t step = 0; step < 30 * map.partitions.size(); ++step) {
      const auto command = plan_next(map, nodes);
      if (!command) return moves;
      EXPECT_TRUE(map.apply(*command));
      const auto* move = std::get_if<start_move>(&*command);
      if (!move) continue;
      auto reported = map.partitions[move->partition].reported;
      reported.at = next(reported.at);
      std::ranges::replace(reported.voters, move->source, move->target);
      map.apply(report_configuration{move->partition, reported});
      ++moves;
    }
    ADD_FAILURE() << "the planner does not come to an end";
    return moves;
  }

  [[nodiscard]] std::size_t replicas_on(node_id node) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        map.partitions, [node](const partition& entry) { return entry.find(node) != nullptr; }));
  }

  /// @pre All nodes are up, retiring or failed.
  void expect_balanced() const {
    std::map<std::string, std::set<std::size_t>> counts_by_zone;
    std::set<std::ptrdiff_t> leader_counts;
    for (const auto& [id, node] : nodes) {
      if (node.condition != node_condition::up) {
        EXPECT_EQ(replicas_on(id), 0U);
        continue;
      }
      counts_by_zone[node.zone].insert(replicas_on(id));
      leader_counts.insert(std::ranges::count(map.partitions, id, &partition::preferred_leader));
    }
    for (const auto& [zone, counts] : counts_by_zone) EXPECT_LE(*counts.rbegin() - *counts.begin(), 1U);
    EXPECT_LE(*leader_counts.rbegin() - *leader_counts.begin(), 1);
    for (const auto& entry : map.partitions) {
      std::set<std::string> used_zones;
      for (const auto& replica : entry.replicas) used_zones.insert(nodes.at(replica.node).zone);
      EXPECT_EQ(used_zones.size(), std::min(counts_by_zone.size(), entry.replicas.size()));
    }
  }

  std::uint32_t zones;
  cluster_view nodes;
  partition_map map;
};

TEST(planner, needs_as_many_running_nodes_as_copies) {
  cluster_view nodes{{node_id{1}, {}}, {node_id{2}, {}}, {node_id{3}, {node_condition::down}}};
  EXPECT_FALSE(plan_partitions(nodes, 8, 3));
  nodes[node_id{3}] = {};
  EXPECT_TRUE(plan_partitions(nodes, 8, 3));
}

TEST(planner, growth_moves_only_the_replicas_that_new_nodes_receive) {
  for (const auto zones : {1U, 3U}) {
    planned_cluster cluster{3, 32, zones};
    cluster.grow_to(12);
    EXPECT_EQ(cluster.settle(), 9U * 8U);
    cluster.expect_balanced();
  }
}

TEST(planner, a_rolling_restart_moves_leaders_but_no_replicas) {
  planned_cluster cluster{9, 32, 3};
  for (auto& [id, node] : cluster.nodes)
    for (const auto condition : {node_condition::draining, node_condition::down, node_condition::up}) {
      node.condition = condition;
      EXPECT_EQ(cluster.settle(), 0U);
      EXPECT_EQ(std::ranges::count(cluster.map.partitions, id, &partition::preferred_leader) > 0,
                condition == node_condition::up);
    }
}

TEST(planner, a_partition_without_a_majority_delays_no_other) {
  planned_cluster cluster{9, 32, 1};
  const auto voters = cluster.map.partitions[0].reported.voters;
  cluster.grow_to(10);
  ASSERT_TRUE(cluster.map.apply(start_move{cluster.map.version, 0, voters[2], node_id{10}}));
  ASSERT_TRUE(cluster.map.apply(report_configuration{0, {slot{100}, voters, {node_id{10}}}}));
  cluster.nodes.erase(voters[0]);
  cluster.nodes.erase(voters[1]);
  EXPECT_GT(cluster.settle(), 0U);
  EXPECT_EQ(cluster.map.partitions[0].reported.voters, voters);
  for (const auto& entry : cluster.map.partitions)
    EXPECT_EQ(entry.find(voters[0]) != nullptr, entry.find(voters[1]) != nullptr);
}

TEST(planner, random_changes_end_in_a_balanced_cluster) {
  for (std::uint32_t seed = 1; seed <= sized(100U, 2000U) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    random_stream random{seed};
    planned_cluster cluster{6, 1U << random.below(7), 1 + seed % 5, seed % 2 == 0 ? 3U : 5U};
    for (int round = 0; round < 6; ++round) {
      cluster.grow_to(cluster.nodes.size() + 1 + random.below(4));
      auto& leaving =
          cluster.nodes.at(node_id{1 + static_cast<std::uint32_t>(random.below(cluster.nodes.size()))});
      leaving.condition = round % 2 == 0 ? node_condition::failed : node_condition::retiring;
      cluster.settle();
      cluster.expect_balanced();
    }
  }
}

TEST(planner, a_large_cluster_moves_little_more_than_it_must) {
  const auto size = sized(100U, 1000U);
  planned_cluster cluster{size - 10, 4 * size, 5};
  cluster.grow_to(size);
  EXPECT_LE(cluster.settle(), 10U * 12U * 11U / 10U);
  cluster.expect_balanced();
  cluster.nodes.at(node_id{1}).condition = node_condition::failed;
  EXPECT_EQ(cluster.settle(), 12U);
  cluster.expect_balanced();
}

}  // namespace

}  // namespace bulwark::test
