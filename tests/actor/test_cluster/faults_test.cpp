// SPDX-License-Identifier: BSD-3-Clause
// Goal: each fault of a test cluster has the effect that it has on real nodes.
#include "bulwark/actors/unix_time.hpp"
#include "counters.hpp"

namespace counters {
namespace {

TEST(faults, a_key_survives_its_node) {
  test_cluster cluster{3, counter_application()};
  EXPECT_EQ(cluster.call(counter_on(cluster.node(1)), add{2}), 2);
  const auto host = cluster.host_of("counter", "a");
  cluster.kill(host);
  EXPECT_EQ(cluster.call(counter_on(cluster.any_live_node()), add{3}), 5);
  EXPECT_NE(cluster.host_of("counter", "a"), host);
  EXPECT_THAT(cluster, InOrder(NodeDown(host)));
}

TEST(faults, matchers_see_supervisors_and_members_of_all_nodes) {
  test_cluster cluster{3, counter_application()};
  cluster.forget();
  cluster.crash("n2/app/desk", "boom");
  EXPECT_THAT(cluster, InOrder(Crashed("n2/app/desk", Reason("boom")), Restarted("n2/app/desk")));
  cluster.kill(2);
  EXPECT_THAT(cluster, EventuallySees(InOrder(Restarted("n2/app/desk"), NodeDown(2))));
  EXPECT_THAT(cluster, testing::Not(InOrder(NodeDown(2), Restarted("n2/app/desk"))));
  EXPECT_THAT(cluster, testing::Not(EventuallySees(InOrder(NodeUp(2)), 1s)));
  EXPECT_THAT(cluster, View({{1, member_state::up}, {2, member_state::down}, {3, member_state::up}}));
  cluster.restart(2);
  EXPECT_THAT(cluster, EventuallySees(Owner("desk/2", 2)));
  EXPECT_THAT(cluster, testing::AllOf(NoEventsFor("n1"), SameViews(), NeverTwoOwners()));
  EXPECT_THAT(cluster.node(2).tree(), testing::Contains("app/desk up"));
}

TEST(faults, every_actor_of_a_node_can_crash) {
  test_cluster cluster{3, counter_application()};
  int expected = 0;
  for (const auto& line : cluster.node(1).tree()) {
    const auto path = "n1/" + line.substr(0, line.find(' '));
    cluster.forget();
    cluster.crash(path);
    ASSERT_THAT(cluster, EventuallySees(InOrder(Restarted(path))));
    cluster.wait_until_stable();
    const auto total = cluster.await_with_retries(
        [&](const services& names) { return ask_once(names.keyed("counter")["a"], 10s, path, add{1}); });
    ASSERT_EQ(total, ++expected) << path;
  }
}

duration time_to_replace_leader(void (test_cluster::*fault)(std::uint32_t)) {
  test_cluster cluster{3, {}};
  const auto leader = cluster.leader();
  const auto start = cluster.elapsed();
  (cluster.*fault)(leader);
  EXPECT_NE(cluster.leader(), leader);
  return cluster.elapsed() - start;
}

TEST(faults, only_a_killed_process_closes_its_connections) {
  EXPECT_LT(time_to_replace_leader(&test_cluster::kill), 150ms);
  EXPECT_GT(time_to_replace_leader(&test_cluster::pause), 200ms);
  EXPECT_GT(time_to_replace_leader(&test_cluster::power_cut), 200ms);
}

TEST(faults, a_call_on_a_killed_node_has_an_unknown_outcome) {
  test_cluster cluster{3, counter_application()};
  const auto handle = counter_on(cluster.node(1));
  const auto call = cluster.start(handle, add{1});
  cluster.restart(1);
  EXPECT_EQ(outcome_of(call->error.value()), request_outcome::unknown);
  EXPECT_THAT(error_from([&] { cluster.call(handle, add{1}); }), HasSubstr("process of n1 that has ended"));
}

TEST(faults, a_paused_node_continues_where_it_stopped) {
  test_cluster cluster{3, counter_application()};
  cluster.pause(2);
  const auto call = cluster.start(cluster.find("n2/app/desk"), add{});
  EXPECT_THAT(cluster, EventuallySees(InOrder(NodeDown(2))));
  EXPECT_TRUE(call->pending());
  cluster.resume(2);
  EXPECT_THAT(cluster, EventuallySees(InOrder(NodeDown(2), NodeUp(2))));
  EXPECT_EQ(call->value, 2);
}

TEST(faults, only_the_majority_of_a_partition_serves) {
  test_cluster cluster{5, counter_application()};
  cluster.partition({1, 2});
  cluster.advance(5s);
  EXPECT_FALSE(cluster.try_call(counter_on(cluster.node(1), "b"), add{1}));
  EXPECT_EQ(cluster.call(counter_on(cluster.node(3)), add{2}), 2);
  cluster.heal();
  cluster.wait_until_stable();
  EXPECT_EQ(cluster.call(counter_on(cluster.node(1)), add{3}), 5);
}

TEST(faults, a_one_way_partition_holds_back_only_the_reply) {
  int handled = 0;
  test_cluster cluster{3, counter_application([&](auto&&...) { return ++handled; })};
  const auto remote_desk = cluster.node(1).services().whereis("desk/2");
  EXPECT_EQ(cluster.call(remote_desk, add{}), 1);
  cluster.partition_one_way({2}, {1});
  const auto call = cluster.start(remote_desk, add{});
  cluster.advance(50ms);
  EXPECT_EQ(handled, 2);
  EXPECT_TRUE(call->pending());
  cluster.heal();
  cluster.wait_for_calls();
  EXPECT_EQ(call->value, 2);
}

TEST(faults, delay_and_loss_slow_calls_down) {
  test_cluster cluster{3, counter_application()};
  const auto time_of_calls = [&] {
    const auto start = cluster.elapsed();
    for (int call = 0; call < 50; ++call) cluster.call(cluster.node(1).services().whereis("desk/2"), add{});
    return cluster.elapsed() - start;
  };
  EXPECT_LT(time_of_calls(), 50ms);
  cluster.set_network(2, {.delay = 10ms});
  EXPECT_GT(time_of_calls(), 500ms);
  cluster.set_network({.loss = 0.05});
  EXPECT_GT(time_of_calls(), 200ms);
}

TEST(faults, power_cuts_lose_unsynced_writes_but_no_acknowledged_ones) {
  test_cluster cluster{3, counter_application()};
  int total = total_of(cluster);
  int acknowledged = 0;
  for (auto delay = 0us; delay < 3500us; delay += 100us) {
    const auto call = cluster.start(counter_on(cluster.node(1)), add{1});
    cluster.advance(delay);
    for (const auto node : cluster.nodes()) cluster.power_cut(node);
    cluster.recover();
    const auto before = std::exchange(total, total_of(cluster));
    EXPECT_THAT(total, testing::AnyOf(call->value.value_or(before), before + 1));
    if (call->value) ++acknowledged;
  }
  EXPECT_GT(acknowledged, 0);
  EXPECT_THAT(cluster.timeline(), HasSubstr("loses power and unsynced writes"));
}

TEST(faults, data_survives_the_loss_of_each_disk_in_turn_but_not_of_all) {
  test_cluster cluster{3, counter_application(), {.snapshot_bytes = 4096}};
  for (int call = 0; call < 100; ++call) cluster.call(counter_on(cluster.node(1)), add{1});
  for (const auto node : cluster.nodes()) {
    cluster.lose_disk(node);
    cluster.recover();
  }
  EXPECT_EQ(total_of(cluster), 100);
  for (const auto node : cluster.nodes()) cluster.lose_disk(node);
  cluster.recover();
  EXPECT_EQ(total_of(cluster), 0);
}

TEST(faults, a_skewed_clock_affects_only_its_node) {
  const auto hour_of_day = [](auto&&...) { return static_cast<int>(unix_ms() / 3'600'000 % 24); };
  test_cluster cluster{2, counter_application(hour_of_day)};
  cluster.skew_clock(2, -3h);
  cluster.restart(2);
  cluster.wait_until_stable();
  EXPECT_EQ(cluster.call(desk_on(cluster.node(1)), add{}), 0);
  EXPECT_EQ(cluster.call(desk_on(cluster.node(2)), add{}), 21);
}

}  // namespace
}  // namespace counters
