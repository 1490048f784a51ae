// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/random.hpp"
#include "core/table/exchanges.hpp"
#include "core/table/state_patch.hpp"
#include "scripted_host.hpp"

namespace bulwark::consensus::keys::simulation {

// Goal: a key host reads, expires and offers its rows by the rules of version 7. Method: scripts of events,
// with their exact effects.
namespace {

using key_control::lock_step;

class host_rows : public scripted_host {
 protected:
  void deactivate_all() {
    core().tick(0);
    sync();
    effects();
  }
};

TEST_F(host_rows, a_read_that_waits_for_the_disk_delays_no_other_key) {
  start();
  call("cold", {.state = state_of_size(3)});
  deactivate_all();
  // These arrive together, and only the second of them is not in the cache.
  const auto read_together = [this](const std::vector<std::string>& keys) {
    delays_reads = true;
    for (const auto& key : keys) send(key);
    delays_reads = false;
    auto query = core().begin_read(row_source::replica, batch_bytes_max);
    query.keys.erase(query.keys.begin() + 1);
    core().end_cached_read({.found = table.answer(query), .cold_keys = {1}});
  };
  read_together({"a", "cold", "b"});
  EXPECT_EQ(effects(), "run a; run b");
  const auto cold = core().begin_cold_read(batch_bytes_max);
  read_together({"c", "failing"});
  EXPECT_EQ(effects(), "run c");
  const auto failing = core().begin_cold_read(batch_bytes_max);
  EXPECT_EQ(core().waiting_for_storage(), 2u);
  core().end_cold_read(failing.number, {});
  EXPECT_EQ(effects(), "") << "a failed read does not stand for a missing key";
  read_from_leader();
  core().end_cold_read(cold.number, table.answer(cold.query));
  EXPECT_EQ(effects(), "run failing; run cold");
  EXPECT_EQ(core().find("cold")->stored().state, state_of_size(3));

  std::vector<cold_read> in_flight;
  for (char key = 'A'; key <= 'Z'; ++key) {
    read_together({{key}, {key, key}});
    EXPECT_EQ(effects(), std::string{"run "} + key) << "a disk that hangs delays no cached key";
    if (core().needs_cold_read()) in_flight.push_back(core().begin_cold_read(batch_bytes_max));
  }
  ASSERT_EQ(in_flight.size(), 8u) << "the number of reads is bounded";
  core().end_cold_read(in_flight[0].number, table.answer(in_flight[0].query));
  EXPECT_EQ(core().begin_cold_read(batch_bytes_max).query.keys.size(), 18u);
}

TEST_F(host_rows, a_change_from_before_version_7_is_saved_once_the_host_has_read_what_it_replaces) {
  is_finalized = false;
  start();
  call("a", {.state = state_of_size(500)});
  send("a", idempotent_call{"x", 1});
  sync();
  is_finalized = delays_reads = true;
  const auto switching = begin_exchange();
  finish("a", {.state = state_of_size(600)});
  effects();
  end_exchange(switching);
  sync();
  EXPECT_EQ(effects(), "");
  delays_reads = false;
  read();
  ASSERT_TRUE(core().needs_exchange());
  const auto saving = begin_exchange();
  EXPECT_FALSE(needs_reads(saving));
  end_exchange(saving);
  EXPECT_EQ(effects(), "a: stored");
  EXPECT_EQ(saved("a").state, state_of_size(600));
  EXPECT_EQ(table.answer(count{}).bytes, key_table::overhead_bytes + 601);
  EXPECT_EQ(call("a", {}, idempotent_call{"x", 1}), "a: stored");
}

TEST_F(host_rows, a_key_from_before_version_7_stays_while_its_row_is_read_and_then_makes_offers) {
  is_finalized = false;
  start();
  for (const auto* key : {"a", "b", "c"}) call(key);
  is_finalized = true;
  sync();
  EXPECT_EQ(offer("a", {.state = state_of_size(1)}), "a: offered");
  delays_reads = true;
  EXPECT_EQ(call("b"), "b: same");
  EXPECT_EQ(call("c", {.state = state_of_size(1)}), "");
  deactivate_all();
  EXPECT_NE(core().find("b"), nullptr);
  auto found = table.answer(core().begin_read(row_source::replica, batch_bytes_max));
  found.records.resize(1);
  core().end_read(row_source::replica, found);
  EXPECT_EQ(core().find("b"), nullptr);
  core().abandon();
  EXPECT_THAT(effects(), testing::HasSubstr("c: unknown"));
}

TEST_F(host_rows, a_key_from_before_version_7_can_return_to_its_state_after_a_commit_in_one_phase) {
  is_finalized = false;
  start();
  auto state = state_of_size(500);
  call("a", {.state = state});
  is_finalized = true;
  sync();
  state.bytes.front() = 'y';
  ASSERT_EQ(offer("a", {.state = state}), "a: offered");
  send("a", commit_last_offer());
  EXPECT_EQ(call("a", {.state = state_of_size(500)}), "a: changed");
  EXPECT_EQ(saved("a").state, state_of_size(500));
}

TEST_F(host_rows, a_lookup_from_before_version_7_does_not_outlive_its_requests) {
  is_finalized = false;
  start();
  send("a", idempotent_call{"x", 1});
  sync();
  is_finalized = delays_reads = true;
  sync();
  finish("a", {.is_reply_a_value = false});
  auto of_another_owner = begin_exchange();
  of_another_owner.handled.push_back({"a", "x", {1}});
  end_exchange(of_another_owner);
  effects();
  send("a", idempotent_call{"x", 1});
  delays_reads = false;
  read();
  EXPECT_EQ(effects(), "a: stored");
}

TEST_F(host_rows, a_lagging_replica_serves_only_rows_that_have_not_changed) {
  start();
  lagging_replica = table;
  call("a", {.state = state_of_size(1)});
  call("b", {}, idempotent_call{"x", 1});
  deactivate_all();
  send("a");
  send("b", idempotent_call{"x", 1});
  send("c");
  EXPECT_EQ(effects(), "run c");
  EXPECT_EQ(core().waiting_for_storage(), 2u);
  static_cast<void>(core().begin_read(row_source::leader, 1));
  core().end_read(row_source::leader, {});
  EXPECT_FALSE(core().needs_read(row_source::leader)) << "a failed read is repeated only after a view";
  EXPECT_EQ(pass(0s), "") << "a failed read does not stand for a missing key";
  read_from_leader();
  EXPECT_EQ(effects(), "run a; b: stored");
  EXPECT_EQ(core().served_before_view(), 2u);
}

TEST_F(host_rows, a_lagging_replica_delays_no_reminder) {
  start();
  for (const auto delay : {0ms, 5000ms}) {
    lagging_replica = table;
    call("a", {.alarms = {{"r", time_of_day_ms() + delay.count()}}});
    pass(delay / 2);
    pass(delay / 2);
    read_from_leader();
    EXPECT_EQ(pass(0s), "remind r");
    finish("a");
    sync();
    read_from_leader();
  }
}

TEST_F(host_rows, an_interrupted_reminder_counts_one_crash) {
  table.kept.shards[shard_of("a")].keys["a"] = {.alarms = {{"r", 1}, {"s", 1}}, .is_reminding = true};
  table.kept.shards[shard_of("b")].keys["b"] = {.alarms = {{"r", 1, 1}}, .is_reminding = true};
  table.kept.shards[shard_of("c")].keys["c"] = {.alarms = {{"r", 1, crash_policy::dead_letter_after - 1}},
                                                .is_reminding = true};
  may_isolate = true;
  start();
  EXPECT_EQ(pass(0s), "remind r");
  EXPECT_EQ(saved("a").alarms, (std::vector<alarm>{{"r", 1, 1}, {"s", 1}}));
  EXPECT_EQ(saved("b"), (kept_key{.alarms = {{"r", time_of_day_ms() + crash_policy::delay_ms(2), 2}}}));
  EXPECT_EQ(saved("c"), kept_key{});
  EXPECT_EQ(table.kept.dead_reminders.size(), 1u);
}

TEST_F(host_rows, a_reminder_whose_key_moves_before_it_runs_counts_no_crash) {
  start();
  send("a");
  finish("a", {.alarms = {{"r", 1}}});
  end_exchange(begin_exchange());
  const auto announcement = begin_exchange();
  EXPECT_TRUE(announcement.extension.records.at(0).what.is_reminding);
  core().leave();
  end_exchange(announcement);
  sync();
  EXPECT_EQ(saved("a"), (kept_key{.alarms = {{"r", 1}}}));
}

TEST_F(host_rows, rows_expire_unless_they_were_renewed_after_the_search) {
  settings.request_retention = 1s;
  start();
  const turn_result finished{.label_and_retention = {{"done", 1000}}};
  for (const auto* key : {"a", "b"}) call(key, finished, idempotent_call{"x", 1});
  pass(500ms);
  EXPECT_EQ(call("a", {}, idempotent_call{"x", 1}), "a: stored");
  delays_reads = true;
  pass(500ms);
  static_cast<void>(core().begin_read(row_source::replica, 1));
  core().end_read(row_source::replica, {});
  const auto late = table.answer(core().begin_read(row_source::leader, 1));
  EXPECT_EQ(late.timers.expired_requests.size(), 2u);
  delays_reads = false;
  call("a", {.state = state_of_size(1)}, idempotent_call{"x", 1});
  core().end_read(row_source::leader, late);
  sync();
  EXPECT_EQ(saved("a").state, state_of_size(1));
  EXPECT_EQ(saved("b"), kept_key{});
  EXPECT_THAT(table.kept.requests.entries, testing::ElementsAre(testing::Key(scoped_name("a", "x"))));
}

TEST_F(host_rows, a_search_that_overlaps_a_view_does_not_cancel_the_search_for_expired_rows) {
  start();
  delays_reads = true;
  sync();
  const auto earlier = core().begin_read(row_source::replica, 1);
  EXPECT_FALSE(earlier.finds_expired);
  pass(1s);
  core().end_read(row_source::replica, table.answer(earlier));
  EXPECT_TRUE(core().begin_read(row_source::replica, 1).finds_expired);
}

TEST_F(host_rows, a_key_that_returns_to_its_default_is_noted_while_there_is_room) {
  start();
  call("a", {.default_version = 1});
  EXPECT_EQ(table.kept.defaults.reset_keys.at("a"), 1u);
  call("a", {.state = state_of_size(1)});
  EXPECT_EQ(std::exchange(table.kept.defaults.reset_bytes, default_history::reset_bytes_max), 0u);
  EXPECT_EQ(offer("b", {.default_version = 1}), "b: declined");
  call("a", {.default_version = 1});
  EXPECT_TRUE(table.kept.defaults.reset_keys.empty());
}

TEST_F(host_rows, an_addition_to_a_large_state_writes_only_itself) {
  start();
  call("a", {.state = state_of_size(100'000)});
  send("a");
  finish("a", {.state = state_of_size(100'100)});
  const auto command = begin_exchange();
  EXPECT_LT(command.extension.records.at(0).size(), 150u);
  end_exchange(command);
  EXPECT_EQ(saved("a").state, state_of_size(100'100));
}

TEST(state_patch, turns_one_state_into_the_other) {
  random_stream random{1};
  int patches = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string state(random.below(1000), 'a');
    for (auto& character : state) character = static_cast<char>(random.below(2));
    auto wanted = state;
    for (auto edits = random.below(4); edits > 0; --edits)
      wanted.replace(random.below(wanted.size() + 1), random.below(40), random.below(40), '\0');
    const auto patch = make_patch(state, wanted);
    if (patch.empty()) continue;
    ++patches;
    apply_patch(state, patch);
    ASSERT_EQ(state, wanted);
  }
  EXPECT_GT(patches, 2000);
}

TEST_F(host_rows, a_commit_in_one_phase_costs_its_host_no_save) {
  start();
  EXPECT_EQ(offer("a", {.state = state_of_size(1), .outbox = {{.key = "b"}}}), "a: offered");
  EXPECT_EQ(call("a"), "");
  send("a", commit_last_offer());
  EXPECT_EQ(effects(), "a: done; send 1 to b; run a");
  EXPECT_FALSE(core().needs_exchange());
  EXPECT_EQ(offer("b", {}), "b: unchanged");
  EXPECT_EQ(call("b"), "b: same");
  EXPECT_EQ(offer("c", {.state = state_of_size(40'000)}), "c: declined");
  EXPECT_EQ(call("c", {}, step_of(1, lock_step::prepare)), "c: true");
  call("d", {}, step_of(1, lock_step::acquire));
  EXPECT_THAT(call("d", {}, step_of(1, lock_step::offer)), testing::HasSubstr("not handled"))
      << "a call is missing";
}

TEST_F(host_rows, an_offer_that_times_out_renews_the_guard_and_reloads_its_key) {
  start();
  offer("a", {.state = state_of_size(1)});
  send("a");
  EXPECT_EQ(pass(2s), "");
  lagging_replica = table;
  commit_last_offer();
  EXPECT_EQ(pass(0s), "kill a");
  EXPECT_NE(guard, last_offer.guard.value);
  EXPECT_EQ(pass(0s), "");
  read_from_leader();
  EXPECT_EQ(effects(), "run a");
  EXPECT_EQ(core().find("a")->stored().state, state_of_size(1));
}

TEST_F(host_rows, a_moving_shard_waits_briefly_for_the_outcome_of_an_offer) {
  start();
  for (const auto* key : {"a", "b"}) offer(key, {.state = state_of_size(1)});
  core().leave();
  pass(199ms);
  send("b", commit_last_offer());
  EXPECT_EQ(effects(), "b: done");
  EXPECT_FALSE(core().needs_exchange());
  pass(1ms);
  EXPECT_TRUE(begin_exchange().extension.renews_guard);
}

TEST_F(host_rows, only_one_of_the_two_protocols_decides_a_name) {
  settings.name_retention = 1min;
  start();
  const name_offer decision{1, 2s, state_of_size(1)};
  EXPECT_EQ(call("a", {}, name_lookup{}), "a: unchanged");
  call("a");  // This stands for an attempt that opens the arbiter.
  EXPECT_EQ(call("a", {}, decision), "a: offered");
  EXPECT_EQ(call("a"), "") << "its proposal waits";
  send("a", commit_last_offer());
  EXPECT_EQ(pass(0s), "kill a; a: done; run a") << "and goes to an arbiter that knows the decision";
  EXPECT_EQ(saved("a").extension().expires_ms, table.kept.uptime_ms + 60'000);

  send("b");
  send("b", decision);
  finish("b", {.state = state_of_size(2)});
  EXPECT_EQ(pass(0s), "run b; b: changed; b: decided");
  EXPECT_EQ(last_offer.change.what.state, state_of_size(2));
}

TEST_F(host_rows, a_preemptible_host_replies_only_after_an_exchange_that_follows_the_request) {
  settings.is_preemptible = true;
  start();
  const auto earlier = begin_exchange();
  send("a");
  finish("a");
  send("b", {}, [](key_request& request) { request.allows_stale_reply = true; });
  finish("b");
  end_exchange(earlier);
  EXPECT_EQ(effects(), "run a; run b; b: same");
  const auto check = begin_exchange();
  EXPECT_TRUE(check.extension.records.empty());
  end_exchange(check);
  EXPECT_EQ(effects(), "a: same");
  send("a");
  finish("a", {.state = state_of_size(kept_bytes_max + 1)});
  EXPECT_EQ(effects(), "run a; log; kill a") << "a refusal may rest on a stale state, too";
  EXPECT_THAT(pass(0s), testing::StartsWith("a: invalid"));
}

}  // namespace

}  // namespace bulwark::consensus::keys::simulation
