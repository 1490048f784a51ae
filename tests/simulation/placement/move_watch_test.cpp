// SPDX-License-Identifier: BSD-3-Clause
// Goal: a move whose target makes no progress is given to another target, and one that is only slow is not.
#include "placement/move_watch.hpp"

#include <gtest/gtest.h>

#include "placement/planner.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace consensus::placement;
using namespace std::chrono_literals;

/// One partition has its replicas on three nodes, and the first of them has failed.
struct repair {
  explicit repair(std::uint32_t spares) {
    for (std::uint32_t id = 1; id <= 3 + spares; ++id) nodes[node_id{id}] = {};
    map.apply(create_partitions{{{node_id{2}, node_id{1}, node_id{3}}}});
    for (const auto& replica : std::vector{map.partitions[0].replicas})
      map.apply(register_replica{0, {replica.node, replica.version, disk_id{1}}});
    nodes[node_id{1}].condition = node_condition::failed;
    pass(1s, 0);
  }

  void pass(duration time, std::uint64_t bytes_per_second) {
    for (const auto end = now + time; now < end; now += 1s) {
      for (auto& [id, node] : nodes) node.is_avoided = watch.should_avoid(id);
      while (const auto command = plan_next(map, nodes, {}, std::exchange(overdue, {}))) map.apply(*command);
      received += bytes_per_second;
      replicas.add({.node = number(target()), .replicas = {{0, {.snapshot_bytes = received}}}}, now);
      watch.observe(map, replicas, now);
      overdue = watch.overdue();
    }
  }

  [[nodiscard]] node_id target() const { return map.partitions[0].move.value().target; }
  [[nodiscard]] std::uint64_t attempt() const { return map.partitions[0].find(target())->version; }

  partition_map map;
  cluster_view nodes;
  census replicas;
  move_watch watch;
  std::set<std::uint32_t> overdue;
  std::uint64_t received = 0;
  instant now{1h};
};

TEST(move_watch, a_target_without_progress_is_reported_and_then_replaced) {
  repair cluster{2};
  const auto first = cluster.target();
  cluster.pass(12s, 0);
  EXPECT_TRUE(cluster.watch.is_stuck(0));
  EXPECT_EQ(cluster.target(), first);
  cluster.pass(8s, 0);
  EXPECT_NE(cluster.target(), first);
  EXPECT_EQ(cluster.watch.age_of(0), 20s) << "The age covers both attempts.";
  cluster.pass(2s, 100);
  EXPECT_FALSE(cluster.watch.is_stuck(0));
}

TEST(move_watch, a_slow_target_keeps_its_move_until_the_long_deadline) {
  repair cluster{2};
  const auto first = cluster.target();
  cluster.pass(move_watch::move_time_max - 5s, 1);
  EXPECT_EQ(cluster.target(), first);
  EXPECT_FALSE(cluster.watch.is_stuck(0));
  cluster.pass(10s, 1);
  EXPECT_NE(cluster.target(), first);
}

TEST(move_watch, the_only_target_is_tried_again_with_twice_the_time) {
  repair cluster{1};
  const auto first = cluster.attempt();
  cluster.pass(20s, 0);
  const auto second = cluster.attempt();
  EXPECT_NE(second, first);
  cluster.pass(20s, 0);
  EXPECT_EQ(cluster.attempt(), second);
  cluster.pass(10s, 0);
  EXPECT_NE(cluster.attempt(), second);
}

TEST(critical_zone, names_the_zone_with_a_majority_only_in_a_cluster_with_several_zones) {
  const std::vector voters{node_id{1}, node_id{2}, node_id{3}};
  cluster_view nodes;
  for (const auto voter : voters) nodes[voter].zone = "east";
  EXPECT_EQ(critical_zone(voters, nodes), "");
  nodes[node_id{2}].zone = "west";
  EXPECT_EQ(critical_zone(voters, nodes), "east");
  nodes[node_id{3}].zone = "north";
  EXPECT_EQ(critical_zone(voters, nodes), "");
}

}  // namespace
}  // namespace bulwark::test
