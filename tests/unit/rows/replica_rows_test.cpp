// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>
#include <thread>

#include "row_workload.hpp"
#include "simulated_disk.hpp"
#include "storage/row_import.hpp"
#include "storage/simulated_engine.hpp"
#include "tier.hpp"

namespace bulwark::consensus::rows::workload {

// Goal: a replica's rows are always those of its applied slots, and its database those of the slot it
// records. Method: the workload runs one step per slot on a simulated disk, and is compared with its formula.
namespace {

struct rows_of_replica {
  rows_of_replica() { restart(); }

  /// The replica begins at its last snapshot.
  void restart() {
    stop();
    pending = std::make_shared<pending_rows>(budget);
    stored = std::make_shared<stored_rows>(location, pending);
    applied = snapshot;
    EXPECT_TRUE(pending->restore(slot{snapshot}));
  }
  void stop() {
    stored.reset();
    pending.reset();
  }
  void apply(std::uint64_t steps) {
    for (; steps > 0; --steps) {
      pending->begin_slot(slot{applied + 1});
      write_step(applied++, *pending);
      pending->end_slot();
    }
  }
  void take_snapshot() {
    pending->begin_snapshot();
    pending->on_logged(slot{applied});
    while (!pending->is_snapshot_stored()) ASSERT_TRUE(stored->write_next());
    snapshot = applied;
  }
  void receive_rows_of(const rows_of_replica& peer) const {
    row_import spare{stored, 1000};
    for (row_page page{.next = ""}; page.next; spare.add(page.data))
      page = read_page(*peer.pending->stored().rows, {*page.next, std::string{all_names_end}}, 500);
    spare.install();
  }
  [[nodiscard]] bool is_consistent() const {
    const auto [rows, at, database] = pending->stored();
    const auto view = pending->view();
    return has_rows_after(number(at), *rows) &&
           (view ? has_rows_after(applied, *view) : applied < number(at));
  }

  test::simulated_disk disk;
  std::function<void()> before_read = [] {};
  row_location location{make_simulated_engine(disk, [this] { before_read(); }), &disk, "/log/rows",
                        "cluster"};
  std::shared_ptr<change_budget> budget = std::make_shared<change_budget>(24'000);
  std::shared_ptr<pending_rows> pending;
  std::shared_ptr<stored_rows> stored;
  std::uint64_t applied = 0, snapshot = 0;
};

struct replica_rows : testing::Test, rows_of_replica {};

TEST(row_views, each_keeps_its_moment_through_changes_commits_and_failed_commits) {
  for (std::uint64_t seed = 1; seed <= test::sized(20u, 500u); ++seed) {
    SCOPED_TRACE(seed);
    random_stream random{seed};
    rows_of_replica node;
    node.budget = std::make_shared<change_budget>(1000u << seed % 9);
    node.restart();
    node.apply(1);
    node.take_snapshot();
    std::array<std::pair<std::uint64_t, std::shared_ptr<const row_view>>, 3> views;
    for (int round = 0; round < 80; ++round) {
      node.apply(random.below(6));
      views.at(random.below(3)) = {node.applied, random.below(3) == 0 ? node.pending->view() : nullptr};
      node.pending->on_logged(slot{random.below(node.applied) + 1});
      node.disk.set_capacity(random.below(3) == 0 ? 0 : UINT64_MAX);
      if (random.below(2) == 0) failure_of([&] { return node.stored->write_next(); });
      for (const auto& [steps, view] : views) ASSERT_TRUE(!view || has_rows_after(steps, *view));
      ASSERT_TRUE(node.is_consistent());
    }
  }
}

TEST(row_faults, a_power_cut_or_an_error_in_any_call_keeps_the_rows_of_the_last_snapshot) {
  rows_of_replica peer;
  peer.apply(90);
  peer.take_snapshot();
  const auto work = [&](rows_of_replica& node) {
    node.apply(50 - std::min<std::uint64_t>(node.applied, 50));
    node.take_snapshot();
    if (node.applied < 90) node.receive_rows_of(peer);
    node.apply(100 - node.applied);
    node.take_snapshot();
  };
  rows_of_replica undisturbed;
  work(undisturbed);
  for (const int error : {0, EIO, ENOSPC}) {
    for (std::uint64_t call = 0; call < undisturbed.disk.calls(); ++call) {
      SCOPED_TRACE(testing::Message{} << "error " << error << " in call " << call);
      rows_of_replica node;
      if (error == 0) node.disk.cut_power_at(call);
      node.disk.fail_call(call, error);
      try {
        work(node);
      } catch (const test::power_failed&) {
      } catch (const log_failure&) {
        // The next incarnation may see what never became durable, and must not rely on that.
        node.restart();
        node.apply(number(node.pending->stored().at) - node.applied);
        node.take_snapshot();
      }
      node.stop();
      node.disk.restore_power(call);
      node.restart();
      ASSERT_TRUE(node.is_consistent());
      work(node);
      ASSERT_TRUE(node.is_consistent());
      EXPECT_THAT(node.disk.list("/log/rows"), testing::ElementsAre(testing::AnyOf("a", "b"), "current"));
    }
  }
}

TEST_F(replica_rows, a_replay_skips_what_is_stored_and_shows_nothing_until_it_has_caught_up) {
  apply(30);
  take_snapshot();
  snapshot = 0;  // The newest snapshot is damaged, so the replica begins before it.
  restart();
  apply(29);
  pending->begin_slot(slot{30});
  write_step(applied++, *pending);
  EXPECT_EQ(pending->view(), nullptr) << "the slot may have more commands";
  pending->end_slot();
  EXPECT_EQ(budget->used_bytes(), 0u);
  EXPECT_TRUE(is_consistent());
}

TEST_F(replica_rows, commands_read_nothing_and_a_failed_read_is_no_missing_row) {
  apply(cycled_rows);
  take_snapshot();
  before_read = [] { throw log_failure{log_error::failed, "test"}; };
  apply(cycled_rows);  // These are patches of stored rows.
  EXPECT_EQ(failure_of([&] { return pending->view()->get(cycled_name(0)); }), log_error::failed);
  EXPECT_EQ(failure_of([&] { return pending->view()->get(added_name(0)); }), log_error::failed);
  EXPECT_EQ(failure_of([&] { return scan_all(*pending->view()); }), log_error::failed);
  EXPECT_EQ(failure_of([&] { take_snapshot(); }), log_error::failed);
  EXPECT_TRUE(pending->view()->get(added_name(cycled_rows)));
}

TEST_F(replica_rows, a_patch_of_a_missing_row_is_damage) {
  applied = cycled_rows;
  apply(1);
  EXPECT_THROW(static_cast<void>(pending->view()->get(cycled_name(0))), damaged_row);
  EXPECT_THROW(take_snapshot(), damaged_row);
}

TEST_F(replica_rows, changes_wait_for_the_log_and_do_not_stop_it_meanwhile) {
  apply(200);
  EXPECT_FALSE(stored->write_next());
  EXPECT_THAT(disk.list("/log/rows"), testing::IsEmpty());
  EXPECT_FALSE(pending->is_backlogged());
  pending->on_logged(slot{190});
  EXPECT_TRUE(pending->is_backlogged());
  while (stored->write_next()) EXPECT_LE(pending->stored().at, slot{190});
  EXPECT_FALSE(pending->is_backlogged());
  EXPECT_LT(budget->used_bytes(), 3 * budget->commit_bytes());
  stop();
  EXPECT_EQ(budget->used_bytes(), 0u);
}

TEST(change_budget, only_a_replica_above_its_share_of_a_full_budget_has_to_wait) {
  change_budget budget{1000};
  for (int replica = 0; replica < 4; ++replica) budget.add_replica();
  budget.change_usage(0, 1000);
  EXPECT_FALSE(budget.is_exceeded_by(1000));
  budget.change_usage(0, 250);
  EXPECT_TRUE(budget.is_exceeded_by(1000));
  EXPECT_FALSE(budget.is_exceeded_by(250));
}

TEST(change_set, a_reader_keeps_the_very_last_change_that_it_has_seen) {
  change_set changes;
  changes.add("a", change_kind::put, "seen", 1, 0);
  changes.add("a", change_kind::erase, "", 2, 1);
  row_lookup lookup;
  changes.look_up("a", 1, lookup);
  EXPECT_EQ(lookup.finish(), "seen");
}

TEST(change_set, a_row_that_changes_often_takes_the_memory_of_one_change) {
  const auto patch = keys::make_patch(noise(1, 300), noise(1, 299) + 'x');
  change_set changes;
  changes.add("a", change_kind::put, noise(1, 300), 1, 0);
  const auto size = changes.bytes();
  for (std::uint64_t sequence = 2; sequence < 100; sequence += 2) {
    changes.add("a", change_kind::put, noise(1, 300), sequence, 0);
    changes.add("a", change_kind::patch, patch, sequence + 1, 0);
  }
  EXPECT_EQ(changes.bytes(), size);
}

TEST_F(replica_rows, a_large_dropped_range_is_erased_in_steps_also_across_a_restart) {
  pending->begin_slot(slot{++applied});
  for (int row = 0; row < 40'000; ++row) pending->put("b" + std::to_string(row), "");
  for (const auto* kept : {"a", "c"}) pending->put(kept, "");
  drop_range(*pending, {"b", "c"});
  pending->end_slot();
  take_snapshot();
  EXPECT_GT(scan_all(*pending->view()).size(), 20'000u);
  restart();
  while (stored->write_next()) continue;
  EXPECT_THAT(scan_all(*pending->view()), testing::ElementsAre(testing::Key("a"), testing::Key("c")));
}

TEST_F(replica_rows, rows_with_dropped_tags_are_hidden_and_then_erased_also_across_a_restart) {
  pending->begin_slot(slot{++applied});
  map_view::row_map kept{{"a", "\1"}, {"b", "\2"}, {"b7x", "\4\1"}, {"c", "\3"}};
  for (int row = 0; row < 200'000; ++row)
    pending->put("b" + std::to_string(row), row % 2 == 0 ? "\1" : "\3 and more");
  for (const auto& [name, value] : kept) pending->put(name, value);
  drop_tags(*pending, "b", 1u << 1 | 1u << 3);
  pending->end_slot();
  take_snapshot();
  EXPECT_GT(scan_all(*pending->view()).size(), 20'000u);
  map_view shown;
  write_page(read_page(*pending->view(), {"", std::string{ordinary_names_end}}, 1u << 30).data, shown);
  EXPECT_EQ(shown.rows, kept);
  restart();
  while (stored->write_next()) continue;
  EXPECT_EQ(scan_all(*pending->view()), kept);
  EXPECT_THAT(dropped_tags(*pending->view()), testing::IsEmpty());
}

TEST_F(replica_rows, rows_that_are_lost_foreign_or_marked_as_damaged_are_refused) {
  apply(5);
  take_snapshot();
  location.owner = "another cluster";
  EXPECT_EQ(failure_of([&] { restart(); }), log_error::foreign);
  location.owner = "cluster";
  disk.remove("/log/rows/current");
  stored = std::make_shared<stored_rows>(location, pending);
  EXPECT_FALSE(pending->restore(slot{5}));
  EXPECT_THAT(disk.list("/log/rows"), testing::ElementsAre("a"));
  stored->directory().mark_damaged("block 7");
  EXPECT_THAT([&] { restart(); }, testing::ThrowsMessage<log_failure>("block 7"));
}

TEST_F(replica_rows, damage_that_is_found_at_the_start_is_noted_too) {
  apply(5);
  take_snapshot();
  disk.remove("/log/rows/a");
  EXPECT_EQ(failure_of([&] { restart(); }), log_error::damaged);
  EXPECT_THAT(noted_damage(disk, location.path), testing::Optional(testing::HasSubstr("is missing")));
}

TEST_F(replica_rows, no_slot_after_a_skipped_command_is_committed) {
  apply(50);
  pending->begin_slot(slot{++applied});
  pending->stop_recording();
  pending->end_slot();
  apply(100);
  pending->begin_snapshot();
  pending->on_logged(slot{applied});
  while (stored->write_next()) continue;
  EXPECT_TRUE(pending->has_gap());
  EXPECT_FALSE(pending->is_snapshot_stored());
  EXPECT_FALSE(pending->view());
  EXPECT_LE(pending->stored().at, slot{50});

  restart();
  apply(151);
  take_snapshot();
  EXPECT_TRUE(is_consistent());
}

TEST_F(replica_rows, older_rows_of_a_peer_are_refused_and_newer_ones_replace_pending_changes) {
  rows_of_replica peer;
  peer.apply(20);
  peer.take_snapshot();
  apply(23);
  EXPECT_EQ(failure_of([&] { receive_rows_of(peer); }), log_error::failed);
  EXPECT_THAT(disk.list("/log/rows"), testing::IsEmpty());
  const auto earlier = pending->view();
  peer.apply(30);
  peer.take_snapshot();
  receive_rows_of(peer);
  EXPECT_EQ(budget->used_bytes(), 0u);
  apply(30);
  EXPECT_TRUE(is_consistent());
  EXPECT_TRUE(has_rows_after(23, *earlier));
}

TEST_F(replica_rows, threads_apply_commit_and_read_at_once) {
  std::mutex machine;
  std::atomic<int> reads = 0;
  const auto read = [&](const std::stop_token& end) {
    for (; !end.stop_requested(); ++reads) {
      std::unique_lock guard{machine};
      const auto steps = applied;
      const auto view = pending->view();
      guard.unlock();
      EXPECT_TRUE(has_rows_after(steps, *view));
    }
  };
  const std::jthread first{read}, second{read}, writer{[&](const std::stop_token&end) {
    while (!end.stop_requested())
      if (!stored->write_next()) std::this_thread::yield();
  }};
  for (int round = 0; round < 300 || pending->stored().at == slot::none; ++round) {
    for (const int seen = reads; reads == seen;) std::this_thread::yield();
    const std::lock_guard guard{machine};
    apply(3);
    pending->on_logged(slot{applied});
  }
}

}  // namespace

}  // namespace bulwark::consensus::rows::workload
