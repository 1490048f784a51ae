// SPDX-License-Identifier: BSD-3-Clause
// Goal: keys and singletons move between nodes without being lost or running twice.
// Method: whole nodes in a test cluster.
#include "bulwark/supervision/distributed_child.hpp"
#include "counters.hpp"
#include "tier.hpp"

namespace counters {
namespace {

TEST(key_placement, requests_for_the_keys_of_a_dead_node_wait_for_the_next_host) {
  test_cluster cluster{3, counter_application()};
  cluster.kill(3);
  cluster.advance(1500ms);
  std::vector<call_handle<int>> calls;
  while (calls.size() < 60)
    calls.push_back(cluster.start(counter_on(cluster.node(1), std::to_string(calls.size())), add{1}));
  cluster.wait_for_calls();
  for (const auto& call : calls) EXPECT_EQ(call->value, 1);
}

/// Increments 20 keys every 50 ms until the flag is set, and yields the number of rounds.
later<int> increment_keys(const keyed_ref& keys, const bool& is_over, int round) {
  if (is_over) return round;
  std::vector<later<int>> requests;
  while (requests.size() < 20) requests.push_back(ask(keys[std::to_string(requests.size())], 2s, add{1}));
  return when_all(requests).then([keys, &is_over, round](const std::vector<int>& totals) {
    EXPECT_THAT(totals, testing::Each(round + 1));
    return wait_for(50ms).then([keys, &is_over, round] { return increment_keys(keys, is_over, round + 1); });
  });
}

TEST(key_placement, no_request_fails_while_nodes_join_and_retire) {
  bool is_over = false;
  test_cluster cluster{3, counter_application()};
  const auto rounds =
      cluster.node(1).start(increment_keys(cluster.node(1).services().keyed("counter"), is_over, 0));
  cluster.add_node();
  cluster.add_node();
  cluster.retire(3);
  is_over = true;
  cluster.wait_for_calls();
  EXPECT_GT(rounds->value, 20) << cluster;
}

TEST(key_placement, each_key_is_linearizable_under_random_faults) {
  explore({.seeds = test::sized(4u, 300u)}, [] {
    test_cluster cluster{5, counter_application()};
    std::array<history<counter_model>, 8> histories;
    const auto send_to_all = [&](int amount) {
      for (std::size_t key = 0; key < histories.size(); ++key) {
        const auto receiver = counter_on(cluster.any_live_node(), std::to_string(key));
        histories[key].record(add{amount}, cluster.start(receiver, add{amount}));
        cluster.wait_for_calls(12);
      }
    };
    cluster.under_faults([&] {
      for (int amount = 1; amount <= 10; ++amount) send_to_all(amount);
    });
    send_to_all(0);
    cluster.wait_for_calls();
    for (const auto& calls : histories) EXPECT_TRUE(calls.is_linearizable());
    EXPECT_THAT(cluster, testing::AllOf(SameViews(), NeverTwoOwners()));
  });
}

class singleton_placement : public testing::Test {
 protected:
  struct grant {
    permit_ptr permit;
    std::uint32_t node;
  };

  std::vector<child> children_on(const services& names) {
    const auto make = [this, names](const permit_ptr& permit) {
      grants.push_back({permit, names.node()});
      return actor_child("office", delegating, report_node, names);
    };
    return {distributed_child(names, {.name = "office", .make = make})};
  }

  std::uint32_t answering_node(const test_node& caller) {
    return static_cast<std::uint32_t>(cluster.call(caller.services().whereis("child/office"), add{}));
  }

  bool may_act(const grant& holder) {
    return holder.permit->may_act(cluster.node(holder.node).system().clock().now());
  }

  std::vector<grant> grants;
  test_cluster cluster{3, {.children = [this](const services& names) { return children_on(names); }}};
  const std::uint32_t first_host = answering_node(cluster.node(1));
};

TEST_F(singleton_placement, runs_once_and_is_found_by_all) {
  for (const auto node : cluster.nodes())
    EXPECT_EQ(answering_node(cluster.node(node)), cluster.host_of("office"));
  EXPECT_EQ(grants.size(), 1u);
}

TEST_F(singleton_placement, moves_from_a_dead_node_only_after_its_lease) {
  const auto clock_origin = cluster.node(first_host).system().clock().now() - cluster.elapsed();
  cluster.kill(first_host);
  ASSERT_TRUE(cluster.run_until([this] { return grants.size() == 2; }));
  EXPECT_FALSE(grants[0].permit->may_act(clock_origin + cluster.elapsed()));
  EXPECT_GT(grants[1].permit->token(), grants[0].permit->token());
  EXPECT_EQ(answering_node(cluster.any_live_node()), grants[1].node);
}

TEST_F(singleton_placement, stops_without_a_majority_and_continues_with_one) {
  for (const auto node : cluster.nodes())
    if (node != first_host) cluster.kill(node);
  EXPECT_TRUE(may_act(grants[0]));
  EXPECT_TRUE(cluster.run_until([this] { return !may_act(grants[0]); }));
  EXPECT_EQ(grants.size(), 1u);
  cluster.recover();
  EXPECT_NE(answering_node(cluster.any_live_node()), 0u);
  EXPECT_TRUE(may_act(grants.back()));
}

}  // namespace
}  // namespace counters
