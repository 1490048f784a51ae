// SPDX-License-Identifier: BSD-3-Clause
#include "disk_bank.hpp"

// Goal: keys move to disk while they serve, and then behave as in memory. Method: whole nodes in a test
// cluster, under a checked load.
namespace bank {

namespace {

TEST(keys_on_disk, they_stay_in_memory_unless_a_node_is_told_to_move_them) {
  test_cluster cluster{3, partitioned_bank()};
  cluster.advance(5s);
  if (!std::getenv("BULWARK_KEYS_ON_DISK")) {
    EXPECT_EQ(phase_of(cluster), row_phase::memory);
  }
}

TEST(keys_on_disk, no_request_fails_while_they_move_after_an_upgrade) {
  test_cluster cluster{3, partitioned_bank(), on_disk({.starts_unfinalized = true})};
  fill(cluster);
  checked_load load{cluster, 1, false};
  cluster.advance(3s);
  cluster.finalize_upgrade();
  wait_for_disk(cluster);
  cluster.advance(1s);
  load.finish();
  expect_filled(cluster);
  expect_equal_replicas(cluster);
}

TEST(keys_on_disk, a_lost_disk_is_filled_from_a_peer_and_all_nodes_may_lose_power) {
  test_cluster cluster{3, partitioned_bank(), on_disk()};
  wait_for_disk(cluster);
  fill(cluster);
  cluster.lose_disk(2);
  cluster.advance(10s);
  cluster.recover();
  expect_equal_replicas(cluster);
  cluster.call(account_of(cluster.node(1).services(), "saver"), add_interest_soon{});
  for (const auto node : cluster.nodes()) cluster.power_cut(node);
  cluster.recover();
  expect_filled(cluster);
  EXPECT_EQ(state_of(cluster, "saver").balance, 101);
}

TEST(keys_on_disk, a_node_keeps_the_rows_of_a_service_that_its_program_lacks) {
  const application other{.parts = {keyed_service("other", banking)}};
  auto both = partitioned_bank();
  both.parts.push_back(keyed_service("other", banking));
  test_cluster cluster{3, both, on_disk()};
  wait_for_disk(cluster);
  cluster.upgrade(3, other);
  for (int key = 0; key < filler_keys; ++key)
    cluster.node(1).await(deposit_once(cluster.node(1).services(), key));
  cluster.advance(20s);
  EXPECT_THAT(
      cluster.node(3).warnings(),
      testing::Contains(testing::Field(&node_warning::about, "unclaimed-state/bulwark.keyed.account")));
  cluster.upgrade(3, both);
  cluster.wait_until_stable();
  expect_filled(cluster);
  expect_equal_replicas(cluster);
}

TEST(keys_on_disk, a_quota_still_applies) {
  test_cluster cluster{3, {.parts = {keyed_service("account", banking, {.bytes_max = 4000})}}, on_disk()};
  wait_for_disk(cluster);
  caf::expected<int> last = 0;
  for (int key = 0; key < filler_keys && last; ++key) {
    last = cluster.node(1).try_await(deposit_once(cluster.node(1).services(), key));
    cluster.advance(100ms);
  }
  ASSERT_FALSE(last);
  EXPECT_THAT(error_sentence(last.error()), testing::HasSubstr("keyed_options::bytes_max"));
}

TEST(disk_faults, every_backup_during_a_migration_from_disk_restores_one_moment) {
  std::vector<std::string> backups;
  {
    test_cluster cluster{3, partitioned_bank(), on_disk()};
    fill(cluster);
    wait_for_disk(cluster);
    checked_load load{cluster, 1, false};
    cluster.enable_partitions(2);
    for (int backup = 0; backup < test::sized(3, 12); ++backup) {
      cluster.advance(test::sized(700ms, 250ms));
      backups.push_back(cluster.node(2).await(cluster.node(2).backup()));
    }
    cluster.wait_until_stable();
    backups.push_back(cluster.node(2).await(cluster.node(2).backup()));
    load.finish();
    expect_filled(cluster);
    EXPECT_EQ(phase_of(cluster, 1), row_phase::disk);
  }
  for (const auto& backup : backups) {
    test_cluster restored{3, partitioned_bank(), {.backup = backup}};
    EXPECT_EQ(phase_of(restored), row_phase::disk);
    expect_filled(restored);
    checked_load::check_counters(restored);
    checked_load::check_books(restored);
  }
}

TEST(disk_faults, transfers_and_counters_survive_random_faults) {
  for (const std::uint32_t partitions : {0, 2}) {
    explore({.seeds = test::sized(2U, 25U)}, [partitions] {
      test_cluster cluster{3, partitioned_bank(), on_disk({.partitions = partitions})};
      int committed = 0;
      cluster.under_faults([&] {
        fill(cluster);
        for (; committed < 20; ++committed)
          cluster.await_with_retries([number = committed](const services& names) {
            return transfer(names, number + 1, {checked_load::accounts[number % 6]},
                            {checked_load::accounts[(number + 1) % 6]}, 7);
          });
      });
      wait_for_disk(cluster, partitions == 0 ? root_index : 0);
      EXPECT_EQ(checked_load::check_books(cluster), committed);
      expect_filled(cluster);
      expect_equal_replicas(cluster);
    });
  }
}

}  // namespace

}  // namespace bank
