// SPDX-License-Identifier: BSD-3-Clause
#include "row_cluster.hpp"

namespace bulwark::consensus::rows::workload {

// Goal: a replica replaces its damaged rows by itself, and meanwhile votes but shows no row. Method: as in
// row_group_test.cpp.
namespace {

struct damaged_rows : testing::Test, row_cluster {
  damaged_rows() { write(60); }

  void restart_damaged(std::uint32_t node) {
    damage(node);
    group.start(node);
  }
  void offer_copies(bool offers) {
    for (auto& [id, node] : nodes) node.offers_copies = offers;
  }
  static bool warns_of(const std::string& text) {
    return std::ranges::any_of(process_warnings().all(), [&](const auto& warning) {
      return warning.text.find(text) != std::string::npos;
    });
  }
  void write_until_copying() {
    for (int step = 0; step < 500 && !warns_of("is copying"); ++step) write(1);
    ASSERT_TRUE(warns_of("is copying"));
  }
};

TEST_F(damaged_rows, one_intact_copy_serves_with_the_votes_of_the_others_and_repairs_them) {
  offer_copies(false);
  restart_damaged(leader);
  restart_damaged(follower);
  pass(5s);
  EXPECT_EQ(group.leader(), other);
  write(100);
  EXPECT_EQ(group.reply_to(group.read(follower)), "160");
  EXPECT_TRUE(warns_of("waits for a copy"));
  EXPECT_EQ(nodes[follower].port->view(), nullptr);
  EXPECT_EQ(nodes[follower].budget->used_bytes(), 0U);
  offer_copies(true);
  expect_agreement();
  EXPECT_FALSE(warns_of("damaged"));
  EXPECT_THAT(nodes[follower].disk.list("/rows"), testing::ElementsAre("b", "current"));
}

TEST_F(damaged_rows, a_slow_copy_shows_one_slot_although_its_source_goes_on) {
  nodes[follower].delay = 200ms;
  restart_damaged(follower);
  write_until_copying();
  for (int step = 0; step < 2000 && nodes[follower].repairs == 0; ++step) write(1);
  expect_agreement();
  EXPECT_EQ(nodes[follower].repairs, 1);
}

TEST_F(damaged_rows, a_copy_starts_again_if_its_source_has_restarted) {
  nodes[follower].delay = 5s;
  restart_damaged(follower);
  pass(5s);
  write_until_copying();
  write(60);
  for (const auto node : {leader, other}) {
    cut_power(node);
    group.start(node);
  }
  expect_agreement();
}

TEST_F(damaged_rows, a_database_that_is_older_than_its_snapshot_is_replaced) {
  const auto older = nodes[follower].disk.contents("/rows/a");
  write(60);
  cut_power(follower);
  nodes[follower].disk.put("/rows/a", older);
  offer_copies(false);
  group.start(follower);
  pass(1s);
  EXPECT_TRUE(warns_of("rows are missing"));
  EXPECT_EQ(nodes[follower].port->view(), nullptr);
  offer_copies(true);
  expect_agreement();
}

TEST_F(damaged_rows, a_copy_does_not_overwrite_a_database_whose_name_is_lost) {
  for (const auto* spare : {"b", "a"}) {
    cut_power(follower);
    nodes[follower].disk.put("/rows/current", "damaged name");
    group.start(follower);
    expect_agreement();
    EXPECT_THAT(nodes[follower].disk.list("/rows"), testing::ElementsAre(spare, "current"));
  }
}

TEST_F(damaged_rows, an_idle_source_commits_the_changes_that_the_snapshot_of_its_peer_needs) {
  caf::anon_send(group.replica(follower), renew_snapshots{});
  write(3);
  pass(3s);
  restart_damaged(follower);
  expect_agreement();
  EXPECT_EQ(nodes[follower].repairs, 1);
}

TEST_F(damaged_rows, a_snapshot_repairs_a_replica_that_is_also_far_behind) {
  offer_copies(false);
  damage(follower);
  write(200);
  group.start(follower);
  expect_agreement();
  EXPECT_FALSE(warns_of("damaged"));
  EXPECT_THAT(nodes[follower].disk.list("/rows"), testing::ElementsAre("b", "current"));
}

TEST_F(damaged_rows, a_replica_sends_no_snapshot_without_its_rows) {
  offer_copies(false);
  cut_power(follower);
  write(200);
  cut_power(leader);
  restart_damaged(other);
  group.start(follower);
  pass(10s);
  EXPECT_LT(group.status(follower).applied, 100U);
  offer_copies(true);
  group.start(leader);
  expect_agreement();
}

TEST_F(damaged_rows, without_an_intact_copy_nobody_answers_and_no_file_is_deleted) {
  for (const auto& [id, node] : nodes) damage(id);
  for (const auto& [id, node] : nodes) group.start(id);
  const auto read = group.read(leader);
  pass(30s);
  EXPECT_TRUE(!read->result || read->result->outcome != test::done);
  for (const auto& [id, node] : nodes) EXPECT_EQ(node.disk.contents("/rows/a"), "damaged rows");
}

TEST_F(damaged_rows, a_disk_that_damages_every_copy_gets_ever_fewer) {
  for (int round = 0; round < 40; ++round) {
    restart_damaged(follower);
    pass(3s);
  }
  EXPECT_THAT(nodes[follower].repairs, testing::AllOf(testing::Ge(3), testing::Le(7)));
}

TEST(failing_repair, it_succeeds_after_an_error_and_a_power_cut_in_any_call) {
  bool has_failed = true;
  for (std::uint64_t call = 0; has_failed && !HasFailure(); ++call) {
    SCOPED_TRACE(call);
    row_cluster cluster;
    auto& disk = cluster.nodes[cluster.follower].disk;
    cluster.write(60);
    cluster.damage(cluster.follower);
    const auto failing_call = disk.calls() + call;
    disk.fail_call(failing_call, EIO);
    cluster.group.start(cluster.follower);
    cluster.pass(2s);
    has_failed = disk.calls() > failing_call;
    cluster.cut_power(cluster.follower, call);
    cluster.group.start(cluster.follower);
    cluster.expect_agreement();
  }
}

}  // namespace

}  // namespace bulwark::consensus::rows::workload
