// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/key_scan.hpp"
#include "partitioned_bank.hpp"

// Goal: a partitioned cluster behaves like one without partitions, and manages itself. Method: whole nodes in
// a test cluster.
namespace bank {

namespace {

std::size_t replicas_on(const test_node& node) {
  const auto is_replica = [](const std::string& line) {
    return line.starts_with("partitions/") && line.ends_with("/replica up");
  };
  return static_cast<std::size_t>(std::ranges::count_if(node.tree(), is_replica));
}

caf::expected<int> try_deposit(test_cluster& cluster, std::uint32_t node, std::uint32_t shard) {
  return cluster.try_call(account_of(cluster.node(node).services(), key_in_shard(shard)), change{1});
}

std::vector<std::string> scan_all(const test_node& node) {
  std::vector<std::string> keys;
  scan_options options{.limit = 7};
  do {
    const auto page = node.await(scan_keys<account>(node.services(), "account", options));
    for (const auto& entry : page.entries) keys.push_back(entry.key);
    options.after = page.next;
  } while (!options.after.empty());
  return keys;
}

TEST(partitions, a_cluster_without_them_runs_only_an_idle_manager_and_the_writer) {
  test_cluster cluster{3, partitioned_bank()};
  auto tree = cluster.node(1).tree();
  std::erase_if(tree, [](const std::string& line) { return !line.starts_with("partitions/"); });
  EXPECT_THAT(tree, testing::ElementsAre("partitions/manager up", "partitions/writer up"));
}

TEST(partitions, need_valid_numbers_and_all_nodes) {
  test_cluster cluster{3, partitioned_bank()};
  const auto fails_with = [](const char* text) {
    return testing::ThrowsMessage<test_cluster_error>(testing::HasSubstr(text));
  };
  EXPECT_THAT([&] { cluster.enable_partitions(6); }, fails_with("expected 1, 2, 4"));
  EXPECT_THAT([&] { cluster.enable_partitions(8, 5); }, fails_with("5 copies need as many nodes"));
  cluster.kill(2);
  EXPECT_THAT([&] { cluster.enable_partitions(); }, fails_with("n2 is down"));
}

TEST(partitions, a_shard_moves_in_few_round_trips) {
  test_cluster cluster{3, {.parts = {keyed_service("account", banking)}}};
  cluster.set_network({.delay = 20ms});
  cluster.enable_partitions(1);
  const auto began = cluster.elapsed();
  const auto directory = directory_on(cluster.node(1));
  ASSERT_TRUE(cluster.run_until(
      [&] { return directory->layout()->migrated_tables.contains(consensus::keys::state_name("account")); },
      120s));
  const auto round_trips = (cluster.elapsed() - began) / 40ms / consensus::keys::shard_count;
  EXPECT_LE(round_trips, 15);
}

TEST(partitions, keys_idempotency_records_and_jobs_move_and_stay_listable) {
  test_cluster cluster{4, partitioned_bank()};
  const auto node = cluster.node(1);
  const auto deposit_once = [&](std::uint32_t shard) {
    return node.await(ask_once(account_of(node.services(), key_in_shard(shard)), 10s, "first", change{5}));
  };
  for (std::uint32_t shard = 0; shard < 64; shard += 3) deposit_once(shard);
  node.await(job_queue{node.services()}.submit("later", receipt{}, {.after = 8s}));
  const auto keys = scan_all(node);
  ASSERT_EQ(keys.size(), 22U);

  cluster.enable_partitions(4);
  for (int scan = 0; scan < 20; ++scan) {
    cluster.advance(170ms);
    ASSERT_EQ(scan_all(node), keys);
  }
  cluster.wait_until_stable();
  for (std::uint32_t shard = 0; shard < 64; shard += 3) {
    EXPECT_EQ(deposit_once(shard), 105);
    EXPECT_EQ(cluster.host_of("account", key_in_shard(shard)), directory_on(node)->leader_of(shard % 4));
  }
  EXPECT_EQ(scan_all(node), keys);
  EXPECT_TRUE(node.try_await(job_queue{node.services()}.result<receipt>("later", 20s)));
}

TEST(partitions, keys_that_call_each_other_neither_fail_nor_block_the_migration) {
  const auto forwarding = +[](keyed_actor<account>* self, const services& names) {
    return handlers(self, [=](const append& request) -> later<int> {
      if (request.value == 0) return ++self->kept().balance;
      const auto next = names.keyed("chain")[key_in_shard(static_cast<std::uint32_t>(request.value) - 1)];
      return wait_for(30ms).then([=] { return ask(next, 5s, append{request.value - 1}); });
    });
  };
  test_cluster cluster{3, {.parts = {keyed_service("chain", forwarding)}}};
  cluster.enable_partitions(2);
  for (int call = 1; call <= 25; ++call)
    ASSERT_EQ(cluster.call(cluster.node(1).services().keyed("chain")[key_in_shard(8)], append{8}),
              100 + call);
  cluster.wait_until_stable();
}

TEST(partitions, one_without_a_majority_affects_only_its_own_keys) {
  test_cluster cluster{
      7, {.parts = {keyed_service("account", banking, {.waiting_max = 64})}}, {.partitions = 4}};
  const auto members = nodes_of(cluster, 0);
  cluster.kill(members[0]);
  cluster.kill(members[1]);
  cluster.advance(6s);
  for (int request = 0; request < 100; ++request)
    cluster.start(account_of(cluster.node(members[2]).services(), key_in_shard(0)), change{1});
  int serving = 0;
  for (std::uint32_t partition = 1; partition < 4; ++partition) {
    const auto is_running = [&](std::uint32_t node) { return cluster.node(node).is_running(); };
    if (std::ranges::count_if(nodes_of(cluster, partition), is_running) < 2) continue;
    EXPECT_TRUE(try_deposit(cluster, members[2], partition));
    ++serving;
  }
  EXPECT_GT(serving, 0);
  cluster.wait_for_calls();
  EXPECT_EQ(outcome_of(try_deposit(cluster, members[2], 0).error()), request_outcome::not_done);
  EXPECT_THAT(error_sentence(cluster.node(members[2]).try_await(cluster.node(members[2]).backup()).error()),
              testing::HasSubstr("no leader: p0"));
  cluster.recover();
  EXPECT_EQ(state_of(cluster, key_in_shard(0)).balance, 100);
}

TEST(partitions, serve_elect_and_restart_while_the_root_has_no_majority) {
  test_cluster cluster{7, partitioned_bank(), {.partitions = 2}};
  const auto members = nodes_of(cluster, 0);
  for (const auto node : cluster.nodes())
    if (std::ranges::count(members, node) == 0) cluster.kill(node);
  cluster.advance(4s);
  int balance = 100;
  for (const auto restarted : members) {
    cluster.restart(restarted);
    cluster.advance(1s);
    for (const auto node : members)
      EXPECT_EQ(cluster.call(account_of(cluster.node(node).services(), key_in_shard(0)), change{1}),
                ++balance);
  }
  EXPECT_FALSE(cluster.try_call(cluster.node(members[0]).services().whereis("score"), append{1}));
}

TEST(partitions, a_service_that_is_added_later_moves_by_itself) {
  test_cluster cluster{3, {.parts = {keyed_service("other", banking)}}, {.partitions = 2}};
  auto app = partitioned_bank();
  app.parts.push_back(keyed_service("other", banking));
  cluster.upgrade(1, app);
  cluster.wait_until_stable();
  cluster.rolling_upgrade(app);
  checked_load load{cluster, 1, false};
  cluster.advance(1s);
  load.finish();
  EXPECT_EQ(directory_on(cluster.node(1))->layout()->migrated_tables.size(), 4U);
}

TEST(partitions, each_of_their_actors_may_crash) {
  test_cluster cluster{3, partitioned_bank(), {.partitions = 1}};
  const auto leader = directory_on(cluster.node(1))->leader_of(0);
  checked_load load{cluster, leader % 3 + 1, true};
  for (const char* path :
       {"app/keyed-account/host-p0", "app/keyed-account/host", "app/keyed-account", "partitions/manager",
        "partitions/exchange", "partitions/backups", "partitions/storage/groups/p0/replica",
        "partitions/storage/groups", "partitions/storage/log", "partitions/storage", "partitions",
        "consensus/replica", "services"}) {
    SCOPED_TRACE(path);
    cluster.crash('n' + std::to_string(leader) + '/' + path);
    cluster.advance(700ms);
    cluster.wait_until_stable();
  }
  load.finish();
  EXPECT_FALSE(cluster.node(leader).await(cluster.node(leader).backup()).empty());
}

TEST(partition_faults, no_request_fails_while_the_cluster_is_partitioned_grows_restarts_and_shrinks) {
  explore({.seeds = test::sized(1U, 8U)}, [] {
    test_cluster cluster{3, partitioned_bank()};
    checked_load load{cluster, 1, false};
    cluster.advance(500ms);
    cluster.enable_partitions(4);
    cluster.wait_until_stable();
    cluster.add_node();
    cluster.add_node();
    cluster.advance(500ms);
    for (const auto node : cluster.nodes()) EXPECT_EQ(replicas_on(cluster.node(node)), 3U);
    for (const std::uint32_t node : {2, 4}) {
      cluster.upgrade(node, partitioned_bank());
      cluster.wait_until_stable();
    }
    cluster.retire(2);
    cluster.retire(5);
    for (const auto node : cluster.nodes()) EXPECT_EQ(replicas_on(cluster.node(node)), 5U);
    load.finish();

    // These nodes have got partitions back that they had erased.
    for (const auto node : cluster.nodes()) cluster.power_cut(node);
    cluster.recover();
    load.finish();
  });
}

TEST(partition_faults, a_node_that_got_a_request_before_it_knew_of_partitions_still_follows_failovers) {
  test_cluster cluster{3, partitioned_bank(), {.partitions = 4}};
  cluster.lose_disk(1);
  cluster.partition({1});
  cluster.restart(1);
  const auto node = cluster.node(1);
  const auto early = node.start(ask(account_of(node.services(), key_in_shard(0)), 10s, look{}));
  cluster.advance(500ms);
  cluster.heal();
  cluster.wait_until_stable();
  cluster.wait_for_calls();
  EXPECT_TRUE(early->value);
  cluster.kill(2);
  cluster.advance(1ms);
  for (std::uint32_t shard = 0; shard < 4; ++shard) EXPECT_TRUE(try_deposit(cluster, 1, shard)) << shard;
  cluster.recover();
}

TEST(partition_faults, the_replicas_of_a_node_that_stays_down_are_replaced) {
  test_cluster cluster{4, partitioned_bank(), {.partitions = 2}};
  ASSERT_TRUE(try_deposit(cluster, 1, 0));
  const auto lost = nodes_of(cluster, 0).front();
  cluster.kill(lost);
  cluster.advance(40s);
  for (const auto node : cluster.nodes()) EXPECT_TRUE(node == lost || replicas_on(cluster.node(node)) == 3);
  cluster.kill(nodes_of(cluster, 0).front());
  EXPECT_EQ(state_of(cluster, key_in_shard(0)).balance, 101);
  cluster.recover();
}

}  // namespace

}  // namespace bank
