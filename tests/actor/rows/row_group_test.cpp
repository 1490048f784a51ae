// SPDX-License-Identifier: BSD-3-Clause
#include "row_cluster.hpp"
#include "storage/actors/row_actor.hpp"
#include "tier.hpp"

namespace bulwark::consensus::rows::workload {

// Goal: replicas with rows on disk lose nothing and agree, and a slow or failing disk stays one node's
// problem. Method: three real replicas with the simulated engine in virtual time. Every read checks all rows.
namespace {

struct row_group : testing::Test, row_cluster {};

TEST_F(row_group, without_rows_there_are_no_files_and_snapshots_are_those_of_the_service) {
  cut_power(follower);
  write(100, "idle");
  group.start(follower);
  expect_agreement();
  for (auto& [id, node] : nodes) {
    EXPECT_THAT(node.disk.list("/rows"), testing::IsEmpty());
    EXPECT_EQ(memory_log_store{group.medium(id)}.read_snapshot(group_id{1}, {}, 0, 1000).data,
              '0' + bytes(200, ' '));
  }
}

TEST_F(row_group, all_nodes_lose_power_while_their_rows_lag_behind_their_snapshots) {
  write(60);
  for (auto& [id, node] : nodes) node.delay = 1h;
  write(40);
  for (const auto& [id, node] : nodes) cut_power(id);
  for (auto& [id, node] : nodes) {
    node.delay = 1ms;
    group.start(id);
  }
  expect_agreement();
}

TEST(row_memory, it_is_bounded_although_no_snapshot_is_taken) {
  row_cluster cluster{0};
  for (int round = 0; round < 100; ++round) {
    cluster.write(5);
    for (const auto& [id, node] : cluster.nodes) ASSERT_LT(node.budget->used_bytes(), 15'000u);
  }
  cluster.cut_power(cluster.leader);
  cluster.group.start(cluster.leader);
  cluster.expect_agreement();
}

TEST_F(row_group, a_slow_read_delays_no_write_no_other_read_and_no_heartbeat) {
  write(30);
  const auto elections = group.status(leader).elections;
  nodes[leader].delay = 3s;
  const auto slow = group.read(leader);
  pass(1ms);
  nodes[leader].delay = 1ms;
  write(60);
  EXPECT_EQ(group.reply_to(group.read(follower)), "90");
  EXPECT_EQ(group.reply_to(group.submit(leader, request_kind::read, "memory")), "90");
  EXPECT_FALSE(slow->result);
  EXPECT_EQ(group.reply_to(slow), "30");
  EXPECT_EQ(group.status(leader).elections, elections);
}

TEST_F(row_group, reads_beyond_the_limit_are_refused_at_once) {
  write(3);
  std::vector<std::shared_ptr<test::asked>> reads(1100);
  for (auto& read : reads) read = group.read(leader);
  std::map<std::string, int> replies;
  for (const auto& read : reads) ++replies[group.reply_to(read)];
  EXPECT_EQ(replies, (std::map<std::string, int>{{"3", 1024}, {"unavailable", 76}}));
  EXPECT_EQ(group.reply_to(group.read(leader)), "3");
}

TEST_F(row_group, a_transfer_that_outlasts_many_snapshots_finishes_and_then_frees_the_log) {
  nodes[follower].budget =
      std::make_shared<change_budget>(1u << 20);  // A backlog would make it drop answers.
  leave_follower_behind();
  nodes[follower].delay = 50ms;
  write(500);
  EXPECT_GT(group.status(follower).applied, 690u);
  EXPECT_LT(std::min(log_start(leader), log_start(other)), slot{400});
  pass(32s);
  write(60);
  EXPECT_GT(std::min(log_start(leader), log_start(other)), slot{700});
  expect_agreement();
  EXPECT_THAT(nodes[follower].disk.list("/rows"), testing::ElementsAre("b", "current"));
}

TEST_F(row_group, a_receiver_with_a_full_disk_holds_no_log_for_long_and_recovers_later) {
  leave_follower_behind();
  nodes[follower].disk.set_capacity(0);
  write(100);
  pass(35s);
  write(60);
  EXPECT_GT(std::min(log_start(leader), log_start(other)), slot{300});
  nodes[follower].disk.set_capacity(UINT64_MAX);
  expect_agreement();
}

TEST_F(row_group, a_sender_whose_read_hangs_while_it_measures_holds_no_log_for_long) {
  write(10);
  cut_power(follower);
  write(200);
  pass(1s);
  nodes[leader].delay = nodes[other].delay = 60s;
  group.start(follower);
  pass(10s);
  cut_power(follower);  // Otherwise it would begin another transfer.
  nodes[leader].delay = nodes[other].delay = 1ms;
  pass(35s);
  write(100);
  EXPECT_GT(std::min(log_start(leader), log_start(other)), slot{250});
  group.start(follower);
  pass(30s);
  expect_agreement();
}

TEST_F(row_group, damage_in_received_rows_does_not_keep_the_replica_down) {
  cut_power(follower);  // It has no database, so its first read is one of the spare.
  write(200);
  nodes[follower].read_failure = log_error::damaged;
  group.start(follower);
  const auto cause = watch_exit(follower);
  pass(20s);
  EXPECT_EQ(*cause, "block 7");
  EXPECT_THAT(nodes[follower].disk.list("/rows"), testing::Not(testing::Contains("damaged")));
  nodes[follower].read_failure.reset();
  cut_power(follower);
  group.start(follower);
  expect_agreement();
}

TEST_F(row_group, a_receiver_that_cannot_store_its_rows_has_not_taken_the_snapshot) {
  leave_follower_behind();
  nodes[follower].disk.set_capacity(0);
  pass(10s);
  cut_power(follower);
  nodes[follower].disk.set_capacity(UINT64_MAX);
  group.start(follower);
  expect_agreement();
}

TEST_F(row_group, writes_that_outrun_all_disks_wait_and_cause_no_election) {
  write(30);
  const auto elections = group.status(leader).elections;
  for (auto& [id, node] : nodes) node.delay = 300ms;
  std::size_t used_max = 0;
  for (int step = 0; step < 1000; ++step) {
    acknowledged = group.reply_to(group.write(step % 3 + 1, "step"));
    for (const auto& [id, node] : nodes) used_max = std::max(used_max, node.budget->used_bytes());
  }
  EXPECT_EQ(acknowledged, "1030");
  EXPECT_THAT(used_max, testing::AllOf(testing::Gt(40'000u), testing::Lt(45'000u)));
  EXPECT_EQ(group.status(leader).elections, elections);
  expect_agreement();
}

TEST_F(row_group, a_leader_whose_rows_find_no_space_steps_down_with_bounded_memory) {
  write(30);
  const auto full = leader;
  nodes[full].disk.set_capacity(0);
  for (int step = 0; step < 400; ++step) {
    group.wait_for(*group.write(follower, "step"));
    pass(20ms);
    ASSERT_LT(nodes[full].budget->used_bytes(), 45'000u);
  }
  EXPECT_NE(group.leader(), full);
  EXPECT_FALSE(group.status(full).storage_writable);
  EXPECT_THAT(process_warnings().all(),
              testing::ElementsAre(testing::Field(&node_warning::text, testing::HasSubstr("disk is full"))));
  write(1);  // It still forwards requests.
  nodes[full].disk.set_capacity(UINT64_MAX);
  expect_agreement();
  EXPECT_THAT(process_warnings().all(), testing::IsEmpty());
}

TEST_F(row_group, a_failed_read_restarts_the_replica_and_is_never_answered) {
  write(30);
  for (const auto failure : {log_error::failed, log_error::damaged}) {
    expect_agreement();
    leader = group.leader();
    const auto cause = watch_exit(leader);
    nodes[leader].read_failure = failure;
    const auto read = group.read(leader);
    ASSERT_TRUE(group.wait_for(*read));
    EXPECT_TRUE(read->failed || read->result->outcome != test::done);
    EXPECT_EQ(*cause, "block 7");
    nodes[leader].read_failure.reset();
    cut_power(leader);
    group.start(leader);
    expect_agreement();
    EXPECT_EQ(nodes[leader].repairs, failure == log_error::damaged ? 1 : 0);
  }
}

TEST_F(row_group, a_peer_that_was_away_catches_up_from_the_log_unless_that_has_outgrown_its_limit) {
  retained_log_bytes = 1200;
  for (const auto& [missed, database] : {std::pair{200, "a"}, {400, "b"}}) {
    write(60);
    cut_power(follower);
    write(missed);
    group.start(follower);
    expect_agreement();
    EXPECT_THAT(nodes[follower].disk.list("/rows"), testing::ElementsAre(database, "current"));
    pass(30s);
    write(60);
    EXPECT_GT(number(log_start(leader)) + 60, group.status(leader).applied);
  }
}

TEST_F(row_group, a_compaction_waits_for_a_reader_that_can_see_erased_rows) {
  using stage = compaction_state::stage;
  const auto poll = [this] {
    return ask<compaction_state>(nodes[leader].port->disk_actor(), compact_rows{slot{60}}).now;
  };
  write(30);
  auto reader = nodes[leader].port->view();
  write(60);
  const auto later_reader = nodes[leader].port->view();
  EXPECT_EQ(poll(), stage::rewriting);
  pass(10s);
  EXPECT_EQ(poll(), stage::awaiting_readers);
  reader.reset();
  pass(3s);
  EXPECT_EQ(poll(), stage::finished);
}

void disturb(row_cluster& cluster, random_stream& random) {
  const auto id = static_cast<std::uint32_t>(1 + random.below(3));
  auto& node = cluster.nodes[id];
  switch (random.below(9)) {
    case 0: return cluster.group.isolate(id, true);
    case 1: node.delay = 1ms * (1 + random.below(200)); return;
    case 2: return node.disk.set_capacity(random.below(10'000));
    case 3: return node.disk.fail_call(node.disk.calls() + random.below(10), EIO);
    case 4:
    case 5: cluster.cut_power(id, random()); break;
    case 6:
      if (id != 2) return;  // Two damaged nodes may have had the only copies of the latest rows.
      cluster.damage(id);
      break;
    default: cluster.group.kill(id);
  }
  cluster.group.isolate(id, false);
  node.disk.set_capacity(UINT64_MAX);
  node.delay = 1ms * (1 + random.below(10));
  cluster.group.start(id);
}

TEST(row_faults, random_faults_lose_no_acknowledged_write) {
  int transfers = 0, repairs = 0, answered_reads = 0;
  const auto seeds = test::sized(10, 200);
  for (int seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    random_stream random{static_cast<std::uint64_t>(seed)};
    row_cluster cluster{5 + random.below(30)};
    cluster.retained_log_bytes = random.below(3) * 300;
    std::vector<std::shared_ptr<test::asked>> writes, reads;
    for (int round = 0; round < 1000; ++round) {
      const auto id = static_cast<std::uint32_t>(1 + random.below(3));
      const auto* payload = random.below(5) == 0 ? "slow" : "step";
      writes.push_back(cluster.group.write(id, payload));
      if (random.below(10) == 0) reads.push_back(cluster.group.submit(id, request_kind::read, payload));
      if (random.below(40) == 0) disturb(cluster, random);
      cluster.pass(30ms * random.below(4));
    }
    for (auto& [id, node] : cluster.nodes) {
      cluster.cut_power(id, random());
      transfers += static_cast<int>(std::ranges::count(node.disk.list("/rows"), "b"));
      cluster.group.isolate(id, false);
      repairs += node.repairs;
      node.pace = std::make_shared<repair_pace>();
      node.disk.set_capacity(UINT64_MAX);
    }
    const auto is_done = [](const auto& request) {
      return request->result && request->result->outcome == test::done;
    };
    std::set<std::uint64_t> steps{0};
    for (const auto& write : writes)
      EXPECT_TRUE(!is_done(write) || steps.insert(std::stoull(write->result->reply)).second);
    answered_reads += static_cast<int>(std::ranges::count_if(reads, is_done));
    cluster.acknowledged = std::to_string(*steps.rbegin());
    for (const auto& [id, node] : cluster.nodes) cluster.group.start(id);
    cluster.expect_agreement();
  }
  EXPECT_GE(transfers, seeds / 3);
  EXPECT_GE(repairs, seeds / 5);
  EXPECT_GE(answered_reads, 20 * seeds);
}

}  // namespace

}  // namespace bulwark::consensus::rows::workload
