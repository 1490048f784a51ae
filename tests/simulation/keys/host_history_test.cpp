// SPDX-License-Identifier: BSD-3-Clause
#include "scripted_host.hpp"

namespace bulwark::consensus::keys::simulation {

// Goal: a key host remembers rows, failures and waiting callers for as long as they matter, and no longer.
// Method: scripts of events, in which a later step shows what an earlier one has left behind.
namespace {

using host_history = scripted_host;

TEST(row_revisions, a_write_is_remembered_although_other_rows_share_its_bucket) {
  constexpr std::uint64_t rows = 10'000;
  row_revisions revisions;
  for (std::uint64_t row = 1; row <= rows; ++row) revisions.note_write(std::to_string(row), row);
  for (std::uint64_t row = 1; row <= rows; ++row) ASSERT_GE(revisions.needed_for(std::to_string(row)), row);
}

TEST_F(host_history, retention_counts_from_the_end_of_a_turn_and_not_from_the_last_view) {
  start();
  const auto clocks = core().context().table.clocks;
  send("a", idempotent_call{"x", 1});
  send("b", outbox_message{"sender", {1, 1}});
  now += 1s;
  finish("a", {.label_and_retention = {{"done", 500}}});
  finish("b");
  const auto rows = begin_exchange().extension;
  EXPECT_EQ(rows.records.at(0).what.extension().expires_ms, clocks.keys_ms + 1500);
  EXPECT_EQ(rows.requests.at(0).record.expires_ms, time_of_day_ms() + 1h / 1ms);
  EXPECT_EQ(rows.requests.at(1).record.expires_ms, clocks.receipts_ms + 1000 + 1h / 1ms);
}

TEST_F(host_history, a_record_that_has_just_been_erased_is_not_read_from_a_lagging_replica) {
  settings.request_retention = 1s;
  start();
  call("a", {}, idempotent_call{"x", 1});
  now += 1s;
  end_exchange(begin_exchange());
  lagging_replica = table;
  sync();
  sync();
  send("a", idempotent_call{"x", 1});
  EXPECT_EQ(core().begin_read(row_source::leader, 1).requests.size(), 1u);
}

TEST_F(host_history, a_watcher_keeps_its_key_active_without_an_actor) {
  settings.idle = 1s;
  start();
  call("a", {.label_and_retention = {{"running", 0}}});
  for (const auto wait : {5s, 3s}) send("a", finish_watch{wait});
  EXPECT_EQ(pass(1s), "kill a");
  sync();
  ASSERT_NE(core().find("a"), nullptr);
  EXPECT_EQ(pass(2s), "run a");
}

TEST_F(host_history, a_moving_shard_passes_on_lookups_and_late_outcomes_and_is_then_given_up) {
  start();
  send("a");
  send("a", idempotent_call{"x", 1});
  core().release(shard_of("a"));
  send("a", step_of(1, key_control::lock_step::withdraw));
  EXPECT_EQ(effects(), "run a; reroute a; reroute a");
  finish("a");
  core().on_actor_exited("a");
  EXPECT_THAT(begin_exchange().given_up, testing::ElementsAre(shard_of("a")));
  EXPECT_FALSE(core().shards().is_giving_up_all());
}

TEST_F(host_history, the_backoff_of_a_reminder_ends_with_its_success_its_dead_letter_or_a_move) {
  start();
  const auto revive = [this] {
    send("a", key_control::revive_reminder{"r"});
    sync();
  };
  const auto end_with = [this](handler_outcome outcome) {
    finish("a", {.outcome = outcome});
    sync();
    return last_retry_delay;
  };
  may_isolate = true;
  revive();
  const auto first_delay = end_with(handler_outcome::failed);
  pass(1min);
  finish("a");
  revive();
  EXPECT_EQ(end_with(handler_outcome::node_lost), first_delay);
  while (!saved("a").alarms.empty()) {
    pass(1h);
    sync();
    end_with(handler_outcome::node_lost);
  }
  revive();
  EXPECT_EQ(end_with(handler_outcome::failed), first_delay);
  core().release(shard_of("a"));
  sync();  // The only host gets the shard back.
  revive();
  EXPECT_EQ(end_with(handler_outcome::failed), first_delay);
}

TEST_F(host_history, a_running_reminder_stays_announced_when_a_message_arrives) {
  start();
  send("a");
  finish("a", {.alarms = {{"r", 1}}});
  end_exchange(begin_exchange());
  delays_reads = true;  // The next search would queue the reminder again.
  sync();
  ASSERT_THAT(effects(), testing::EndsWith("remind r"));
  send("a");
  EXPECT_TRUE(core().find("a")->stored().is_reminding);
}

TEST_F(host_history, held_replies_and_slow_loads_count_as_waiting_until_a_view_serves_them) {
  is_finalized = false;
  start();
  for (const auto* key : {"a", "b"}) send(key);
  sync();
  for (const auto* key : {"a", "b"}) finish(key, {.state = state_of_size(1)});
  send("c");
  EXPECT_EQ(core().waiting_for_storage(), 3u);
  auto answer = table.apply(begin_exchange());
  EXPECT_EQ(core().served_by(answer), 3u);
  core().settle(answer, now + holder_lease, {});
  EXPECT_EQ(core().waiting_for_storage(), 0u);
}

TEST_F(host_history, before_version_7_a_failed_reminder_is_saved_before_the_next_one_runs) {
  is_finalized = false;
  start();
  call("a", {.alarms = {{"first", 1}, {"second", 2}}});
  const auto earlier = begin_exchange();
  finish("a", {.outcome = handler_outcome::failed});
  core().on_actor_exited("a");
  end_exchange(earlier);
  EXPECT_EQ(effects(), "log; kill a");
}

TEST_F(host_history, a_reminder_that_hangs_or_loses_its_actor_counts_no_crash) {
  start();
  call("a", {.alarms = {{"r", 1}}});
  EXPECT_EQ(pass(10s), "log; kill a");
  EXPECT_EQ(core().find("a")->stored().alarms.at(0).crashes, 0);
  call("b", {.alarms = {{"r", 1}}});
  core().on_actor_exited("b");
  EXPECT_EQ(core().find("b")->stored().alarms.at(0).crashes, 0);
}

TEST_F(host_history, a_waiting_reminder_is_left_for_the_next_host_to_find) {
  start();
  call("a", {.alarms = {{"r", time_of_day_ms() + 1000}}});
  send("a");
  EXPECT_EQ(pass(1s), "run a");
  ASSERT_TRUE(core().find("a")->queue.has_reminder());
  core().leave();
  EXPECT_EQ(effects(), "");
}

TEST_F(host_history, version_1_stores_no_reply_of_a_plain_message) {
  is_finalized = false;
  adjust_view = [](view& answer) { answer.is_version_2 = false; };
  start();
  EXPECT_EQ(call("a"), "a: same");
}

TEST_F(host_history, a_reminder_that_was_running_in_a_crash_is_announced_again) {
  start();
  auto crashed = begin_exchange();
  crashed.extension.records.push_back({"a", {.alarms = {{"r", 1}}, .is_reminding = true}});
  end_exchange(crashed);
  EXPECT_EQ(effects(), "") << "the next crash would otherwise lose the count of this one";
  sync();
  EXPECT_EQ(effects(), "remind r");
  EXPECT_EQ(saved("a").alarms.at(0).crashes, 1);
}

TEST_F(host_history, a_message_that_an_operator_retries_is_no_suspect) {
  start();
  call("a", {.outbox = {{.key = "b"}}});
  core().on_transmitted("a", transmitted.back(), attempt_failure::node_lost);
  sync();
  send("a", dead_letters::steer_outbox{dead_letters::outbox_action::retry, transmitted.back().position});
  pass(1min);
  sync();
  EXPECT_EQ(transmitted.size(), 2u);
  EXPECT_EQ(saved("a").extension().outbox.at(0).crashes, 0);
}

TEST_F(host_history, only_the_growth_of_a_key_brings_the_size_limit_nearer) {
  settings.bytes_max = 10'000;
  start();
  call("a", {.state = state_of_size(2000)});
  offer("a", {.state = state_of_size(2001)});
  send("a", commit_last_offer());
  EXPECT_FALSE(core().needs_exchange());
}

TEST_F(host_history, before_version_7_the_table_knows_the_suspects) {
  is_finalized = false;
  start();
  auto answer = table.apply(begin_exchange());
  answer.has_suspects = true;
  core().settle(answer, now + holder_lease, {});
  EXPECT_TRUE(answer.has_suspects);
}

}  // namespace

}  // namespace bulwark::consensus::keys::simulation
