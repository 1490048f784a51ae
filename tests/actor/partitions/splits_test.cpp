// SPDX-License-Identifier: BSD-3-Clause
#include "split_stages.hpp"

// Goal: partitions split while they serve, and no fault during a split loses or doubles anything. Method:
// whole nodes in a test cluster, under a checked load.
namespace bank {

namespace {

void grow_to(test_cluster& cluster, std::uint32_t count) {
  cluster.enable_partitions(count);
  cluster.advance(50ms);
  cluster.wait_until_stable();
  for (const auto node : cluster.nodes()) EXPECT_EQ(directory_on(cluster.node(node))->count(), count);
}

TEST(splits, no_request_fails_and_no_key_waits_for_long) {
  test_cluster cluster{4, partitioned_bank(), on_disk()};
  fill(cluster);
  wait_for_disk(cluster);
  checked_load load{cluster, 1, false};
  for (const std::uint32_t count : {2, 4}) {
    cluster.enable_partitions(count);
    auto last_progress = cluster.elapsed();
    for (int step = 0, increments = 0; step < 60; ++step) {
      cluster.advance(100ms);
      if (std::exchange(increments, load.increments()) != load.increments())
        last_progress = cluster.elapsed();
      ASSERT_LT(cluster.elapsed() - last_progress, 2s) << cluster;
    }
    grow_to(cluster, count);
    expect_filled(cluster);
  }
  load.finish();
  EXPECT_THAT(cluster.log(), testing::HasSubstr("the partition p3 has split off from p1"));
  for (const auto node : cluster.nodes()) cluster.power_cut(node);
  cluster.recover();
  load.finish();
  expect_filled(cluster);
  for (const std::uint32_t partition : {0, 1, 3, 4}) expect_equal_replicas(cluster, partition);
}

/// A host sends the outcome of a transaction to itself, and may have lost the key by then.
TEST(splits, the_host_of_a_former_leader_passes_its_own_messages_on) {
  test_cluster cluster{3, {.parts = {keyed_service("account", banking)}}, {.partitions = 4}};
  cluster.drain(1);
  cluster.advance(1s);
  cluster.set_network({.delay = 2ms});
  cluster.restart(1);
  std::vector<call_handle<account>> calls;
  for (int round = 0; round < 500; ++round, cluster.advance(4ms))
    for (std::uint32_t partition = 0; partition < 4; ++partition)
      for (const std::uint32_t node : {2, 3})
        if (const auto host = cluster.find('n' + std::to_string(node) + "/app/keyed-account/host-p" +
                                           std::to_string(partition)))
          calls.push_back(
              cluster.node(node).start(ask(keyed_ref{host}[key_in_shard(partition)], 10s, look{})));
  cluster.wait_for_calls();
  EXPECT_GT(directory_on(cluster.node(1))->count_led_by(1), 0U);
  EXPECT_TRUE(std::ranges::all_of(calls, [](const auto& call) { return call->value.has_value(); }));
}

TEST(splits, reminders_fire_and_tokens_increase_in_the_new_partition) {
  const auto reporting = +[](keyed_actor<account>* self, const services&) {
    return handlers(
        self, [self](add_interest_soon) { self->remind("interest", 5s); },
        [self](const reminder&) { ++self->kept().balance; },
        [self](look) {
          // The two halves compare as the whole token does.
          const auto high = self->token() / 1'000'000'000, low = self->token() % 1'000'000'000;
          return account{self->kept().balance, {static_cast<int>(high), static_cast<int>(low)}};
        });
  };
  test_cluster cluster{3, {.parts = {keyed_service("account", reporting)}}, on_disk({.partitions = 1})};
  cluster.call(account_of(cluster.node(1).services(), key_in_shard(1)), add_interest_soon{});
  const auto token = state_of(cluster, key_in_shard(1)).log;
  for (const auto node : cluster.nodes()) cluster.skew_clock(node, -20s);
  cluster.advance(3s);  // The cluster's time follows a step back only after a while.
  grow_to(cluster, 2);
  EXPECT_GT(state_of(cluster, key_in_shard(1)).log, token);
  cluster.recover();
  cluster.advance(30s);
  EXPECT_EQ(state_of(cluster, key_in_shard(1)).balance, 101);
}

TEST(splits, they_need_a_finalized_upgrade_and_a_large_table_on_disk) {
  test_cluster cluster{
      3, {.parts = {keyed_service("account", banking)}}, {.partitions = 1, .starts_unfinalized = true}};
  EXPECT_THAT([&] { cluster.enable_partitions(2); },
              testing::ThrowsMessage<test_cluster_error>(testing::HasSubstr("upgrade finalize")));
  cluster.finalize_upgrade();
  cluster.advance(2s);
  fill(cluster);
  grow_to(cluster, 2);
  expect_filled(cluster);

  const auto node = cluster.node(1);
  std::vector<later<int>> deposits;
  deposits.reserve(2400);
  for (int key = 0; key < 2400; ++key)
    deposits.push_back(
        ask_once(account_of(node.services(), key_in_shard(0) + std::string(240, 'x') + std::to_string(key)),
                 30s, std::string(250, 'r'), change{1})
            .retry({.tries = 50}));
  node.await(when_all(std::move(deposits)));
  cluster.enable_partitions(4);
  cluster.advance(2s);
  EXPECT_TRUE(is_warned(cluster, "too large to split until it is on disk"));
  grow_to(cluster, 2);
  EXPECT_FALSE(is_warned(cluster, "too large"));
}

TEST(splits, the_keys_of_a_service_that_the_program_has_lost_with_their_host_move_too) {
  const application other{.parts = {keyed_service("other", banking)}};
  auto both = other;
  both.parts.push_back(keyed_service("account", banking));
  test_cluster cluster{3, both, on_disk({.partitions = 1})};
  fill(cluster);
  wait_for_disk(cluster, 0);
  for (const auto node : cluster.nodes()) cluster.kill(node);
  for (const auto node : cluster.nodes()) cluster.upgrade(node, other);
  cluster.wait_until_stable();
  grow_to(cluster, 2);
  cluster.rolling_upgrade(both);
  expect_filled(cluster);
}

TEST(split_faults, a_service_that_is_added_meanwhile_ends_up_in_the_right_partitions) {
  const application other{.parts = {keyed_service("other", banking)}};
  auto both = other;
  both.parts.push_back(keyed_service("account", banking));
  for (auto delay = 0ms; delay < 2s && !HasFailure(); delay += test::sized(1100ms, 70ms)) {
    test_cluster cluster{3, other, on_disk({.partitions = 1})};
    cluster.set_network({.delay = 3ms});
    for (const auto node : cluster.nodes()) cluster.upgrade(node, both);
    for (int key = 0; key < filler_keys; ++key)
      cluster.node(1).start(deposit_once(cluster.node(1).services(), key));
    cluster.advance(delay);
    grow_to(cluster, 4);
    expect_filled(cluster);
  }
}

TEST(split_faults, a_backup_does_not_wait_for_a_split_that_waits_for_a_handler) {
  const auto slow = +[](keyed_actor<account>* self, const services&) {
    return handlers(
        self, [](const append&) { return wait_for(8s).then([] { return 0; }); },
        [self](const change& request) { return self->kept().balance += request.cents; },
        [self](look) { return self->kept(); });
  };
  const application app{.parts = {keyed_service("account", slow)}};
  for (const std::uint32_t before : {0, 1}) {
    std::string backup;
    {
      test_cluster cluster{3, app, on_disk({.partitions = before})};
      fill(cluster);
      wait_for_disk(cluster, before == 0 ? root_index : 0);
      const auto node = cluster.node(1);
      const auto holding = node.start(ask(account_of(node.services(), key_in_shard(before)), 20s, append{}));
      cluster.enable_partitions(2);
      run_to(cluster, split_stage::frozen, before == 0 ? root_index : 0, 2 * before);
      cluster.advance(1s);
      backup = node.await(node.backup());
      EXPECT_TRUE(holding->pending());
      cluster.wait_for_calls();
    }
    test_cluster restored{1, app, {.backup = backup}};
    expect_filled(restored);
  }
}

TEST(splits, a_backup_from_memory_is_restored_straight_into_partitions_on_disk) {
  std::string backup;
  {
    test_cluster cluster{3, partitioned_bank(), {.partitions = 1, .starts_unfinalized = true}};
    fill(cluster);
    checked_load load{cluster, 1, false};
    cluster.advance(1s);
    backup = cluster.node(1).await(cluster.node(1).backup());
    load.finish();
  }
  test_cluster restored{4, partitioned_bank(), on_disk({.partitions = 2, .backup = backup})};
  EXPECT_THAT(restored.log(), testing::Not(testing::HasSubstr("keyed.account of the group p0 has moved")));
  EXPECT_EQ(phase_of(restored, 0), row_phase::disk);
  expect_filled(restored);
  checked_load::check_counters(restored);
  checked_load::check_books(restored);
  expect_equal_replicas(restored, 1);
}

TEST(split_faults, a_replica_that_misses_its_parents_seed_gets_the_rows_from_its_peers) {
  test_cluster cluster{3, partitioned_bank(), on_disk({.partitions = 1})};
  fill(cluster);
  wait_for_disk(cluster, 0);
  cluster.enable_partitions(2);
  run_to(cluster, split_stage::frozen, 0, 2);
  cluster.kill(3);
  run_to(cluster, split_stage::dropped, 0, 2);
  expect_filled(cluster);
  cluster.recover();
  expect_equal_replicas(cluster, 2);
  cluster.kill(1);
  expect_filled(cluster);
}

TEST(split_faults, the_parent_keeps_the_rows_until_a_majority_has_them) {
  test_cluster cluster{3, partitioned_bank(), on_disk({.partitions = 1})};
  fill(cluster);
  wait_for_disk(cluster, 0);
  cluster.enable_partitions(2);
  run_to(cluster, split_stage::frozen, 0, 2);
  // Their root replicas and their parents run, but the new replicas are never started.
  const auto leader = directory_on(cluster.node(1))->leader_of(0);
  const auto keep_from_cloning = [&] {
    for (const auto node : cluster.nodes())
      if (node != leader) directory_on(cluster.node(node))->set_splits(0, {});
    return false;
  };
  static_cast<void>(cluster.run_until(keep_from_cloning, 10s));
  const auto backup = cluster.node(leader).start(cluster.node(leader).backup());
  static_cast<void>(cluster.run_until(keep_from_cloning, 25s));
  EXPECT_EQ(directory_on(cluster.node(leader))->splits_of(0).seeds.size(), 1U);
  EXPECT_TRUE(is_warned(cluster, "the keys of the new partition p1 are paused"));
  ASSERT_TRUE(backup->error);
  EXPECT_THAT(error_sentence(*backup->error), testing::HasSubstr("a partition is being created"));
  for (const auto node : cluster.nodes()) cluster.power_cut(node);
  cluster.recover();
  expect_filled(cluster);
}

/// The parameter is the number of partitions before the split.
class split_kills : public testing::TestWithParam<std::uint32_t> {};

TEST_P(split_kills, a_node_or_all_lose_power_at_each_stage) {
  constexpr int stages = 6, victims = 4;
  for (int scenario = static_cast<int>(GetParam()) * 4; scenario < stages * victims && !HasFailure();
       scenario += test::sized(7, 1)) {
    SCOPED_TRACE("scenario " + std::to_string(scenario));
    const auto victim = static_cast<std::uint32_t>(scenario % victims);
    const auto parent = GetParam() == 0 ? root_index : 0;
    test_cluster cluster{3, partitioned_bank(), on_disk({.partitions = GetParam()})};
    fill(cluster);
    wait_for_disk(cluster, parent);
    std::optional<checked_load> load;
    if (victim != 0) load.emplace(cluster, victim % 3 + 1, true);
    cluster.advance(300ms);
    cluster.enable_partitions(2);
    run_to(cluster, static_cast<split_stage>(scenario / victims), parent, GetParam() == 0 ? 0 : 2);
    for (const auto node : cluster.nodes())
      if (victim == 0 || node == victim) cluster.power_cut(node);
    cluster.advance(1s);
    cluster.recover();
    EXPECT_EQ(directory_on(cluster.node(1))->count(), 2U);
    if (load) load->finish();
    expect_filled(cluster);
  }
}

INSTANTIATE_TEST_SUITE_P(split_faults, split_kills, testing::Values(0, 1));

TEST(split_faults, every_backup_during_splits_restores_one_moment_into_any_shape) {
  std::vector<std::string> backups;
  {
    test_cluster cluster{3, partitioned_bank(), on_disk({.partitions = 1})};
    fill(cluster);
    wait_for_disk(cluster, 0);
    checked_load load{cluster, 1, false};
    cluster.enable_partitions(test::sized(4U, 32U));
    run_to(cluster, split_stage::served, 0, 2);
    for (int backup = 0; backup < test::sized(2, 12); ++backup) {
      backups.push_back(cluster.node(2).await(cluster.node(2).backup()));
      cluster.advance(350ms);
    }
    load.finish();
  }
  for (std::uint32_t partitions = 2; const auto& backup : backups) {
    test_cluster restored{
        4, partitioned_bank(), {.partitions = std::exchange(partitions, 2 - partitions), .backup = backup}};
    expect_filled(restored);
    checked_load::check_counters(restored);
    checked_load::check_books(restored);
  }
}

TEST(split_faults, transfers_survive_random_faults_while_partitions_split) {
  explore({.seeds = test::sized(2U, 40U)}, [] {
    test_cluster cluster{4, partitioned_bank(), on_disk({.partitions = 1})};
    fill(cluster);
    cluster.enable_partitions(8);
    int committed = 0;
    cluster.under_faults([&] {
      for (; committed < 20; ++committed) {
        cluster.await_with_retries([number = committed](const services& names) {
          return transfer(names, number + 1, {checked_load::accounts[number % 6]},
                          {checked_load::accounts[(number + 1) % 6]}, 7);
        });
        cluster.advance(300ms);
      }
    });
    EXPECT_EQ(directory_on(cluster.node(1))->count(), 8U);
    EXPECT_EQ(checked_load::check_books(cluster), committed);
    expect_filled(cluster);
  });
}

}  // namespace

}  // namespace bank
