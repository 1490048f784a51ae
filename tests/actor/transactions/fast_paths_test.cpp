// SPDX-License-Identifier: BSD-3-Clause
#include "bank_cluster.hpp"
#include "bulwark/supervision/ask_key.hpp"

namespace bank {

// Goal: local reads, commits in one phase, direct runs and immediate takeovers save what they should, and
// keep the guarantees. Method: whole simulated nodes, whose log rounds and messages are counted.
namespace {

using fast_paths = with_partitions;

later<int> pay(const services& names, const std::string& name, const std::string& from,
               const std::string& to) {
  const auto source = account_of(names, from), target = account_of(names, to);
  return transact(names, name, {source, target}, [=](const transaction& current) {
    return when_all(current.ask(source, change{-1}), current.ask(target, change{1})).then([](int left, int) {
      return left;
    });
  });
}

struct operation_cost {
  std::int64_t rounds = 1000;
  int messages = 1'000'000;
};

/// A sync takes so long that the time of an operation shows its rounds. The cheapest of several operations is
/// one that no renewal has delayed. Its messages include those of Paxos and the log.
template <class Operation>
operation_cost cost_of(test_cluster& cluster, const Operation& operation) {
  constexpr auto sync_time = 20ms;
  operation_cost cost;
  const auto node = cluster.node(1);
  for (int round = 0; round < 12; ++round) {
    if (round == 6)
      for (const auto id : cluster.nodes()) cluster.slow_disk(id, sync_time);
    cluster.advance(170ms);
    const auto began = cluster.elapsed();
    const auto call = node.start(operation(node.services(), 'k' + std::to_string(began.count())));
    int messages = 0;
    for (; call->pending(); ++messages) cluster.step();
    EXPECT_TRUE(call->value);
    cost.messages = std::min(cost.messages, messages);
    if (round >= 6)
      cost.rounds = std::min(cost.rounds, (cluster.elapsed() - began + sync_time / 2) / sync_time);
  }
  cluster.heal();
  return cost;
}

MATCHER_P2(CostsAtMost, rounds, messages, "") {
  *result_listener << arg.rounds << " rounds and " << arg.messages << " messages";
  return arg.rounds <= rounds && arg.messages <= messages;
}

TEST_P(fast_paths, each_operation_takes_a_bounded_number_of_rounds_and_messages) {
  const auto three_steps = [](workflow& flow, const order&) {
    for (int step = 0; step < 3; ++step) flow.step("step", [] {});
    return 0;
  };
  test_cluster cluster{3, workflow_application(three_steps), {.partitions = GetParam()}};
  const auto read = [](const services& names, const std::string& key) {
    return ask(account_of(names, key), 10s, change{});
  };
  const auto write_once = [](const services& names, const std::string& key) {
    return ask_once(account_of(names, key), 10s, "x", change{1});
  };
  const auto transfer_nearby = [](const services& names, const std::string& key) {
    return pay(names, key_beside(key, key), key, key_beside(key, key));
  };
  const auto run = [](const services& names, const std::string& id) {
    const workflow_client client{names};
    return client.start(id, order{}).then([=](bool) { return client.result<order>(id, 10s); });
  };
  EXPECT_THAT(cost_of(cluster, read), CostsAtMost(0, 20));
  EXPECT_THAT(cost_of(cluster, write_once), CostsAtMost(1, 65));
  EXPECT_THAT(cost_of(cluster, transfer_nearby), CostsAtMost(1, 115));
  EXPECT_THAT(cost_of(cluster, run), CostsAtMost(5, 330));
}

TEST_P(fast_paths, a_request_without_a_handle_keeps_its_order_its_errors_and_its_timeout) {
  test_cluster cluster{3, bank_application(), {.partitions = GetParam()}};
  const auto node = cluster.node(1);
  const auto accounts = node.services().keyed("account");
  for (const auto* key : {"a", "b", "c"})
    EXPECT_THAT(node.await(when_all(std::vector{ask_key(accounts, key, 10s, change{1}),
                                                ask(accounts[key], 10s, change{2}),
                                                ask_key(accounts, key, 10s, change{3})})),
                ElementsAre(101, 103, 106));
  EXPECT_THAT(error_sentence(node.try_await(ask_key(accounts, "", 10s, change{})).error()),
              testing::HasSubstr("0 bytes"));
  for (const auto id : cluster.nodes()) cluster.hang_disk(id);
  EXPECT_EQ(node.try_await(ask_key(accounts, "a", 100ms, change{1})).error(), caf::sec::request_timeout);
  cluster.heal();
}

TEST_P(fast_paths, a_takeover_at_once_does_not_wait_for_the_lease) {
  for (const bool is_killed : {true, false}) {
    test_cluster cluster{3, with_immediate_takeover(), {.partitions = GetParam()}};
    const auto victim = cluster.host_of("account", "a");
    const auto add = [&](std::uint32_t id, int cents) {
      return ask(account_of(cluster.node(id).services(), "a"), 100ms, change{cents});
    };
    const auto survivor = victim % 3 + 1;
    cluster.node(survivor).await(add(survivor, 1));
    const auto began = cluster.elapsed();
    if (is_killed) {
      cluster.kill(victim);
    } else {
      cluster.partition({victim});
    }
    while (!cluster.node(survivor).try_await(add(survivor, 0)) && cluster.elapsed() - began < 5s)
      cluster.advance(10ms);
    EXPECT_LT((cluster.elapsed() - began) / 1ms, is_killed ? 500 : 1000);
    EXPECT_EQ(cluster.node(survivor).await(add(survivor, 1)), 102);
    EXPECT_TRUE(is_killed || !cluster.node(victim).try_await(add(victim, 0)))
        << "the old host still has its lease";
  }
}

TEST_P(fast_paths, a_takeover_at_once_also_follows_a_restart_that_is_too_quick_to_be_detected) {
  for (const auto fault : {&test_cluster::kill, &test_cluster::power_cut}) {
    test_cluster cluster{3, with_immediate_takeover(), {.partitions = GetParam()}};
    for (const auto* key : {"a", "b", "c"}) {
      const auto victim = cluster.host_of("account", key);
      const auto survivor = cluster.node(victim % 3 + 1);
      const auto add = [&](int cents) {
        return ask(account_of(survivor.services(), key), 100ms, change{cents});
      };
      survivor.await(add(1));
      const auto began = cluster.elapsed();
      (cluster.*fault)(victim);
      cluster.restart(victim);
      while (!survivor.try_await(add(0)) && cluster.elapsed() - began < 5s) cluster.advance(10ms);
      EXPECT_LT((cluster.elapsed() - began) / 1ms, GetParam() == 0 ? 1000 : 2500) << key;
      cluster.recover();
      EXPECT_EQ(survivor.await(add(1)), 102);
    }
  }
}

TEST_P(fast_paths, a_request_to_a_node_that_has_just_fallen_silent_ends_with_the_takeover) {
  test_cluster cluster{3, with_immediate_takeover(), {.partitions = GetParam()}};
  const auto victim = cluster.host_of("account", "a");
  const auto survivor = cluster.node(victim % 3 + 1);
  const auto add = ask(account_of(survivor.services(), "a"), 10s, change{1});
  survivor.await(add);
  cluster.partition({victim});
  const auto call = survivor.start(add);
  cluster.advance(1s);
  ASSERT_TRUE(call->error);
  EXPECT_EQ(outcome_of(*call->error), request_outcome::unknown);
}

TEST_P(fast_paths, the_call_of_a_workflow_to_a_key_beside_it_needs_no_other_partition) {
  const auto deposit = [](workflow& flow, const order&) {
    return flow.call(account_of(flow.names(), flow.id()), change{1});
  };
  test_cluster cluster{3, workflow_application(deposit), {.partitions = GetParam()}};
  const workflow_client client{cluster.node(1).services()};
  for (char id = 'a'; id < 'i'; ++id) {
    cluster.node(1).await(client.start({id}, order{}));
    const auto record = cluster.node(1).await(client.status({id}, 10s));
    const auto name = key_beside(std::string{id}, consensus::workflows::unique_name({id}, record.nonce, 1));
    const auto reused = cluster.node(1).try_await(pay(cluster.node(1).services(), name, "x", "y"));
    ASSERT_FALSE(reused);
    EXPECT_THAT(error_sentence(reused.error()), testing::HasSubstr("already used"));
  }
}

TEST_P(fast_paths, a_long_step_runs_once_while_its_key_moves_and_the_quorum_is_lost) {
  int attempts = 0;
  const auto long_step = [&](workflow& flow, const order&) {
    flow.step("long",
              [&] {
                ++attempts;
                return wait_for(70s);
              },
              {.timeout = 1h});
    return 1;
  };
  test_cluster cluster{3, workflow_application(long_step), {.partitions = GetParam()}};
  const workflow_client client{cluster.node(1).services()};
  for (char id = 'a'; id < 'm'; ++id) cluster.node(1).await(client.start({id}, order{}));
  cluster.add_node();
  cluster.wait_until_stable();
  cluster.partition({1, 2});
  cluster.partition({1, 3});
  cluster.advance(35s);
  cluster.heal();
  for (char id = 'a'; id < 'm'; ++id) EXPECT_EQ(cluster.node(1).await(client.result<order>({id}, 55s)), 1);
  EXPECT_EQ(attempts, 12);
}

TEST_P(fast_paths, no_step_begins_before_the_previous_result_is_saved) {
  int steps = 0;
  const auto two_steps = [&](workflow& flow, const order&) {
    for (const auto* name : {"first", "second"})
      flow.step(name, [&] {
        ++steps;
        return wait_for(100ms);
      });
    return 1;
  };
  test_cluster cluster{3, workflow_application(two_steps), {.partitions = GetParam()}};
  const workflow_client client{cluster.node(1).services()};
  cluster.node(1).start(client.start("w", order{}));
  ASSERT_TRUE(cluster.run_until([&] { return steps == 1; }));
  for (const auto id : cluster.nodes()) cluster.hang_disk(id);
  cluster.advance(1s);
  EXPECT_EQ(steps, 1);
  cluster.heal();
  EXPECT_EQ(cluster.node(1).await(client.result<order>("w", 30s)), 1);
  EXPECT_EQ(steps, 2);
}

TEST_P(fast_paths, workflows_beyond_the_workers_of_their_node_run_on_others) {
  std::map<std::uint32_t, int> running;
  const auto slow = [&](workflow& flow, const order&) {
    flow.step("slow", [&] {
      ++running[flow.names().node()];
      return wait_for(5s);
    });
    return 1;
  };
  test_cluster cluster{3, workflow_application(slow), {.partitions = GetParam()}};
  const workflow_client client{cluster.node(1).services()};
  for (int number = 0; number < 60; ++number)
    cluster.node(1).start(client.start(key_beside("a", std::to_string(number)), order{}));
  cluster.advance(2s);
  EXPECT_THAT(running, ElementsAre(std::pair{1, 16}, std::pair{2, 16}, std::pair{3, 16}));
  for (int number = 0; number < 60; ++number)
    EXPECT_EQ(cluster.node(1).await(client.result<order>(key_beside("a", std::to_string(number)), 20s)), 1);
}

TEST(key_beside, gives_a_lasting_key_in_the_same_shard) {
  EXPECT_EQ(key_beside("ada", "order-17"), "order-17~s2");
  for (int number = 0; number < 1000; ++number) {
    const auto neighbor = std::to_string(number);
    EXPECT_EQ(consensus::keys::shard_of(key_beside(neighbor, neighbor)), consensus::keys::shard_of(neighbor));
  }
}

INSTANTIATE_TEST_SUITE_P(partitions, fast_paths, testing::Values(0, 4));

}  // namespace

}  // namespace bank
