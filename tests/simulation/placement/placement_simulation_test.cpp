// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include "placement_world.hpp"
#include "tier.hpp"

namespace bulwark::test {

namespace {

using namespace consensus;
using namespace consensus::placement;
using namespace std::chrono_literals;

void grow_and_shrink(std::uint64_t seed, std::uint32_t nodes, std::uint32_t partitions) {
  placement_world world{{.seed = seed, .partitions = partitions}};
  ASSERT_EQ(world.settle(), "");
  const auto failed_at_start = world.total(&checked_group::failed);
  for (std::uint32_t id = 4; id <= nodes; ++id) world.join();
  ASSERT_EQ(world.settle(600s), "");
  for (std::uint32_t id = 1; id <= nodes; ++id)
    EXPECT_NEAR(static_cast<double>(world.replicas_on(node_id{id})), 3.0 * partitions / nodes, 0.99);
  for (std::uint32_t id = 4; id <= nodes; ++id) world.set_condition(node_id{id}, node_condition::retiring);
  ASSERT_EQ(world.settle(600s), "");
  for (const auto id : {1U, 2U, 3U}) EXPECT_EQ(world.replicas_on(node_id{id}), partitions);
  EXPECT_EQ(world.total(&checked_group::failed), failed_at_start);
  EXPECT_GT(world.total(&checked_group::installed_snapshots), 0U);
}

TEST(placement_simulation, no_request_fails_while_three_nodes_become_nine_and_three_again) {
  for (std::uint64_t seed = 1; seed <= sized(2U, 10U); ++seed)
    ASSERT_NO_FATAL_FAILURE(grow_and_shrink(seed, 9, 16)) << "seed " << seed;
}

TEST(placement_simulation, the_largest_cluster_grows_and_shrinks) { grow_and_shrink(1, 32, sized(16U, 64U)); }

/// Kills each node after each step that follows `prepare`. The node returns at once, or only after it has
/// been replaced.
void kill_after_each_step(const placement_scenario& scenario,
                          const std::function<void(placement_world&)>& prepare) {
  placement_world undisturbed{scenario};
  prepare(undisturbed);
  const auto first_step = undisturbed.steps;
  ASSERT_EQ(undisturbed.settle(), "");
  ASSERT_GE(undisturbed.steps, first_step + 10);
  for (auto step = first_step + 1; step <= undisturbed.steps; ++step)
    for (std::uint32_t victim = 1; victim <= scenario.nodes; ++victim)
      for (const auto outage : {0s, 8s}) {
        placement_world world{scenario};
        prepare(world);
        ASSERT_TRUE(world.run_until([&] { return world.steps >= step; }, 60s));
        world.kill(node_id{victim});
        world.run_for(outage);
        world.restart(node_id{victim});
        ASSERT_EQ(world.settle(), "") << "seed " << scenario.seed << ", step " << step << ", node " << victim
                                      << ", outage " << outage.count();
      }
}

TEST(placement_simulation, each_node_is_killed_after_each_step_of_a_founding) {
  for (std::uint64_t seed = 1; seed <= sized(1U, 5U); ++seed)
    kill_after_each_step({.seed = seed, .nodes = 5, .partitions = 1}, [](placement_world&) {});
}

TEST(placement_simulation, each_node_is_killed_after_each_step_of_a_move) {
  for (std::uint64_t seed = 1; seed <= sized(1U, 5U); ++seed)
    kill_after_each_step({.seed = seed, .nodes = 5, .partitions = 1}, [](placement_world& world) {
      world.run_for(10s);
      world.set_condition(world.leader_of(world.groups.at(0)), node_condition::retiring);
    });
}

void inject_fault(placement_world& world, node_id node) {
  auto& network = world.network;
  const auto length = network.up_to(6s);
  switch (network.random.below(5)) {
    case 0: world.kill(node); return network.after(length, [&world, node] { world.restart(node); });
    case 1:
      network.isolated.insert(node);
      return network.after(length, [&network, node] { network.isolated.erase(node); });
    case 2:  // The node's partitions keep running with an outdated map.
      world.root.disconnected.insert(node);
      return network.after(length, [&world, node] { world.root.disconnected.erase(node); });
    case 3: world.set_condition(node, node_condition::draining); break;
    default: world.set_condition(node, node_condition::retiring);
  }
  network.after(length, [&world, node] { world.set_condition(node, node_condition::up); });
}

TEST(placement_simulation, random_faults_leave_a_complete_and_consistent_cluster) {
  for (std::uint32_t seed = 1; seed <= sized(40U, 600U); ++seed) {
    placement_scenario scenario{
        .seed = seed, .nodes = 4 + seed % 5, .zones = 1 + seed % 3, .replace_after = 1s};
    if (scenario.nodes > 6 && seed % 2 == 0) scenario.copies = 5;
    if (seed % 100 == 0)
      scenario = {.seed = seed, .nodes = 32, .partitions = 64, .zones = 3, .replace_after = 1s};
    placement_world world{scenario};
    world.network.loss = 0.02;
    for (int fault = 0; fault < 50; ++fault) {
      world.run_for(world.network.up_to(2s));
      inject_fault(world,
                   node_id{1 + static_cast<std::uint32_t>(world.network.random.below(scenario.nodes))});
    }
    world.network.loss = 0;
    world.run_for(6s);
    ASSERT_EQ(world.settle(), "") << "seed " << seed;
  }
}

TEST(placement_simulation, a_node_that_lost_its_replicas_gets_them_back) {
  placement_world world{{}};
  ASSERT_EQ(world.settle(), "");
  world.join();
  for (std::uint32_t id = 1; id <= 4; ++id) {
    ASSERT_EQ(world.settle(), "");
    world.lose_partitions(node_id{id});
    world.restart(node_id{id});
  }
  EXPECT_EQ(world.settle(), "");
}

TEST(placement_simulation, two_founders_that_lost_their_replicas_do_not_found_the_group_again) {
  placement_world world{{}};
  ASSERT_EQ(world.settle(), "");
  world.kill(node_id{3});
  for (const auto node : {node_id{1}, node_id{2}}) {
    world.lose_partitions(node);
    world.restart(node);
  }
  const auto served = world.total(&checked_group::succeeded);
  world.run_for(20s);
  EXPECT_EQ(world.network.found.first(), "");
  EXPECT_EQ(world.total(&checked_group::succeeded), served);
}

TEST(placement_simulation, partitions_restart_and_serve_while_the_root_has_no_majority) {
  placement_world world{{.nodes = 6}};
  for (const auto id : {1U, 2U, 3U}) world.set_condition(node_id{id}, node_condition::retiring);
  ASSERT_EQ(world.settle(), "");
  for (std::uint32_t id = 1; id <= 6; ++id) world.kill(node_id{id});
  for (const auto id : {4U, 5U}) world.restart(node_id{id});
  for (auto& [index, group] : world.groups) group.succeeded = 0;
  world.run_for(5s);
  EXPECT_EQ(world.network.found.first(), "");
  for (const auto& [index, group] : world.groups) EXPECT_GT(group.succeeded, 10U);
}

TEST(placement_simulation, a_node_with_an_outdated_map_does_not_return_the_leadership) {
  placement_world world{{.partitions = 1}};
  ASSERT_EQ(world.settle(), "");
  const auto& entry = world.map().partitions[0];
  const auto old_leader = entry.preferred_leader;
  const node_id successor{number(old_leader) % 3 + 1};
  world.root.disconnected.insert(successor);
  for (const auto voter : entry.reported.voters)
    if (voter != successor) world.set_condition(voter, node_condition::draining);
  world.run_for(5s);
  const auto transfers = world.groups.at(0).transfers;
  world.run_for(10s);
  EXPECT_EQ(world.groups.at(0).transfers, transfers);
  EXPECT_TRUE(world.groups.at(0).leads(successor));
}

}  // namespace

}  // namespace bulwark::test
