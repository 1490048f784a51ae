// SPDX-License-Identifier: BSD-3-Clause
// Goal: a cluster works around a node or link that is sick but not dead, and trusts the node again only after
// a probation. Method: test clusters with one such fault.
#include "loaded_cluster.hpp"

namespace bank {
namespace {

using sick_nodes = with_partitions;

/// Returns whether the node leads a group or hosts one of a few keys.
bool has_duties(test_cluster& cluster, std::uint32_t node) {
  const auto directory = directory_on(cluster.node(node % 3 + 1));
  if (cluster.leader() == node || directory->count_led_by(node) > 0) return true;
  for (int key = 0; key < 32; ++key)
    if (cluster.host_of("note", std::to_string(key)) == node) return true;
  return false;
}

/// Heals the cluster, and returns how long it takes until the node has duties again.
duration probation_of(test_cluster& cluster, std::uint32_t node) {
  cluster.heal();
  const auto healed = cluster.elapsed();
  while (!has_duties(cluster, node) && cluster.elapsed() < healed + 10min) cluster.advance(1s);
  return cluster.elapsed() - healed;
}

test_cluster::node_list all_but(std::uint32_t node) { return {node % 3 + 1, (node + 1) % 3 + 1}; }

TEST_P(sick_nodes, a_node_with_a_hung_disk_loses_its_duties_and_says_why) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  const auto sick = cluster.leader();
  cluster.hang_disk(sick);
  EXPECT_TRUE(serves_within(cluster, 8s));
  cluster.advance(3s);
  EXPECT_FALSE(has_duties(cluster, sick));
  EXPECT_THAT(warnings_on(cluster.node(sick)), HasSubstr("the disk hangs"));
  EXPECT_GE(probation_of(cluster, sick), 5s);
  cluster.wait_until_stable();
  EXPECT_EQ(warnings_on(cluster.node(sick)), "");
}

TEST_P(sick_nodes, a_node_with_a_slow_disk_does_not_lead_again_while_it_is_slow) {
  for (const duration sync_time : {duration{600ms}, duration{2s}}) {
    test_cluster cluster{3, loaded_application(), limited(GetParam())};
    const auto sick = cluster.leader();
    cluster.slow_disk(sick, sync_time);
    cluster.advance(8s);
    const auto ballots_before = ballots(cluster);
    for (int second = 0; second < 20; ++second) {
      EXPECT_TRUE(serves_within(cluster, 1s));
      ASSERT_FALSE(has_duties(cluster, sick));
    }
    EXPECT_EQ(ballots(cluster), ballots_before) << cluster.timeline() << cluster.log();
  }
}

TEST_P(sick_nodes, a_cluster_whose_disks_are_all_slow_keeps_serving) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  for (const auto node : cluster.nodes()) cluster.slow_disk(node, 300ms);
  cluster.advance(15s);
  const auto ballots_before = ballots(cluster);
  for (int key = 0; key < 16; ++key)
    EXPECT_TRUE(cluster.node(1).try_await(write_note(cluster.node(1).services(), std::to_string(key), 8)));
  EXPECT_EQ(ballots(cluster), ballots_before) << cluster.timeline() << cluster.log();
}

TEST_P(sick_nodes, the_probation_of_a_flapping_node_grows_with_each_relapse) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  std::vector<duration> probations;
  for (int failure = 0; failure < 4; ++failure) {
    cluster.flap(3, 5s, 1h);
    cluster.advance(6s);
    probations.push_back(probation_of(cluster, 3));
  }
  EXPECT_LE(probations[0], 5s) << "one failure is no reason for distrust";
  EXPECT_GE(probations[1], 8s);
  EXPECT_GE(probations[2], probations[1] * 3 / 2);
  EXPECT_GE(probations[3], probations[2] * 3 / 2);
  EXPECT_LE(probations[3], 2min);
}

TEST_P(sick_nodes, a_flapping_node_disturbs_the_others_only_twice) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  const auto sick = cluster.leader();
  cluster.flap(sick, 2s, 4s);
  cluster.advance(17s);
  for (int second = 0; second < 20; ++second) EXPECT_TRUE(serves_within(cluster, 1s, all_but(sick)));
}

TEST_P(sick_nodes, repeated_freezes_of_less_than_a_second_lead_to_a_probation) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  const auto sick = cluster.leader() % 3 + 1;
  cluster.flap(sick, 800ms, 1200ms);
  cluster.advance(10s);
  EXPECT_THAT(warnings_on(cluster.node(sick)), HasSubstr("probation"));
  EXPECT_FALSE(has_duties(cluster, sick));
}

TEST_P(sick_nodes, a_node_on_probation_takes_over_when_no_other_can) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  for (const auto sick : {1U, 2U, 1U, 2U, 1U, 2U}) {
    cluster.flap(sick, 2s, 1h);
    cluster.advance(4s);
  }
  ASSERT_THAT(warnings_on(cluster.node(1)), HasSubstr("probation"));
  ASSERT_THAT(warnings_on(cluster.node(2)), HasSubstr("probation"));
  cluster.kill(3);
  EXPECT_TRUE(serves_within(cluster, 8s, {1, 2}));
}

/// Until such a node has had an entry in the log, its store would expire keys by its wall clock.
TEST_P(sick_nodes, a_leader_on_probation_does_not_hand_over_to_a_node_that_has_just_started) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  cluster.kill(3);
  for (const auto sick : {1U, 2U}) cluster.slow_disk(sick, 300ms);
  for (int key = 0; key < 8; ++key)
    std::ignore = cluster.node(1).try_await(write_note(cluster.node(1).services(), std::to_string(key), 8));
  for (const auto sick : {1U, 2U}) ASSERT_THAT(warnings_on(cluster.node(sick)), HasSubstr("probation"));
  cluster.heal();
  cluster.restart(3);
  cluster.advance(1800ms);
  EXPECT_NE(cluster.leader(), 3U);
  cluster.advance(3s);
  EXPECT_EQ(cluster.leader(), 3U);
}

TEST(broken_links, relayed_requests_do_not_overtake_those_that_wait_for_the_link) {
  test_cluster cluster{3, loaded_application()};
  const auto client = cluster.node(cluster.leader() % 3 + 1);
  const auto owner = client.id() % 3 + 1;
  std::string key = "k";
  while (cluster.host_of("note", key) != owner) key += '+';
  cluster.break_link(client.id(), owner);
  for (std::size_t size = 1; size <= 7; ++size) {
    client.start(write_note(client.services(), key, size));
    cluster.advance(500ms);
  }
  cluster.heal();
  cluster.wait_for_calls();
  EXPECT_EQ(cluster.call(client.services().keyed("note")[key], notes::measure_note{}), 7);
}

TEST_P(sick_nodes, requests_and_transactions_are_relayed_around_a_broken_link) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  const auto ends = all_but(cluster.leader());
  cluster.break_link(ends[0], ends[1]);
  EXPECT_TRUE(serves_within(cluster, 8s));
  for (int number = 1; number <= 30; ++number) {
    const auto node = cluster.node(1 + number % 3);
    const auto result = node.try_await(transfer(node.services(), number, "a", std::to_string(number), 1));
    ASSERT_TRUE(result) << error_sentence(result.error());
  }
  for (const auto id : cluster.nodes())
    EXPECT_TRUE(cluster.node(id).try_await(
        job_queue{cluster.node(id).services()}.submit("job" + std::to_string(id), receipt{})));
  EXPECT_EQ(cluster.call(account_of(cluster.node(1).services(), "a"), look{}).balance, 70);
}

INSTANTIATE_TEST_SUITE_P(partitions, sick_nodes, testing::Values(0, 4));

}  // namespace
}  // namespace bank
