// SPDX-License-Identifier: BSD-3-Clause
#include "scripted_host.hpp"

namespace bulwark::consensus::keys::simulation {

// Goal: the core of a key host also takes the right step where a wrong one would only cost time, or would
// need a rare order of events to do harm. Method: scripts of events, with their exact effects.
namespace {

using host_edges = scripted_host;
using key_control::lock_step, testing::HasSubstr;

TEST_F(host_edges, commits_in_one_phase_fetch_the_size_of_the_table_before_it_can_be_full) {
  settings.bytes_max = 10'000;
  start();
  offer("small", {.state = state_of_size(1)});
  send("small", commit_last_offer());
  EXPECT_FALSE(core().needs_exchange());
  offer("large", {.state = state_of_size(10'000)});
  send("large", commit_last_offer());
  EXPECT_TRUE(core().needs_exchange());
  sync();
  EXPECT_TRUE(core().context().table.is_full);
}

TEST_F(host_edges,
       an_offer_outlasts_an_abort_and_ends_with_a_withdrawal_a_preparation_or_an_unknown_outcome) {
  start();
  for (const auto* key : {"a", "b", "c"}) offer(key, {.state = state_of_size(1)});
  for (const auto late : {lock_step::abort, lock_step::commit})
    EXPECT_EQ(call("a", {}, step_of(1, late)), "a: done");
  EXPECT_EQ(call("a", {}, step_of(1, lock_step::withdraw)), "kill a; a: done");
  EXPECT_EQ(call("b", {}, step_of(1, lock_step::prepare)), "b: true");
  EXPECT_EQ(call("c", {}, step_of(1, lock_step::committed)), "c: done; kill c");
  EXPECT_EQ(call("c"), "c: same");
  EXPECT_EQ(guard, 2u);
}

TEST_F(host_edges, a_transaction_that_resets_its_key_commits_in_one_phase) {
  start();
  EXPECT_EQ(offer("a", {.default_version = 1}), "a: offered");
}

TEST_F(host_edges, the_offer_of_a_name_times_out_and_its_arbiter_starts_again) {
  start();
  call("a");
  send("a", name_offer{1, 2s, state_of_size(1)});
  EXPECT_EQ(pass(2s), "a: offered");
  EXPECT_EQ(pass(0s), "kill a");
}

TEST_F(host_edges, a_withdrawal_cancels_only_the_waiting_offer_of_its_own_attempt) {
  start();
  send("a");
  for (const std::uint64_t attempt : {1, 2, 3}) send("a", name_offer{attempt, 2s, state_of_size(1)});
  send("a", step_of(2, lock_step::withdraw));
  EXPECT_EQ(effects(), "run a; a: expired");
}

TEST_F(host_edges, a_hold_and_a_watch_end_without_a_further_message) {
  start();
  call("b", {.label_and_retention = {{"running", 0}}});
  send("a", step_of(1, lock_step::acquire));
  send("b", finish_watch{2s});
  EXPECT_EQ(pass(2s), "a: done; run b");
  EXPECT_EQ(core().find("a"), nullptr);
}

TEST_F(host_edges, a_stuck_actor_fails_the_requests_that_already_wait) {
  start();
  send("a");
  send("a");
  pass(10s);
  killed.clear();
  EXPECT_THAT(pass(10s), HasSubstr("blocked in a handler"));
}

TEST_F(host_edges, an_expired_key_loses_its_actor) {
  start();
  call("a", {.label_and_retention = {{"done", 1000}}});
  EXPECT_EQ(pass(1s), "kill a");
}

TEST_F(host_edges, a_request_that_is_repeated_while_its_expired_record_is_erased_replaces_no_row) {
  settings.request_retention = 1s;
  start();
  for (const bool is_erased : {false, true}) {
    const std::string key = is_erased ? "a" : "b";
    call(key, {}, idempotent_call{"x", 1});
    now += 1s;
    end_exchange(begin_exchange());
    lagging_replica = table;
    if (is_erased) sync();
    send(key, idempotent_call{"x", 1});
    if (core().needs_read(row_source::leader)) read_from_leader();
    lagging_replica.reset();
    finish(key);
    const auto command = begin_exchange();
    EXPECT_EQ(command.extension.requests.back().replaces, request_summary{});
    end_exchange(command);
  }
}

TEST_F(host_edges, one_read_has_all_waiting_lookups) {
  start();
  delays_reads = true;
  for (const auto* name : {"x", "y"}) send("a", idempotent_call{name, 1});
  EXPECT_EQ(core().begin_read(row_source::replica, 1).requests.size(), 2u);
}

TEST_F(host_edges, stored_replies_are_saved_without_a_change_and_count_towards_the_size_of_an_exchange) {
  is_finalized = false;
  start();
  for (const bool has_rows : {false, true}) {
    is_finalized = has_rows;
    sync();
    for (const auto* key : {"a", "b", "c"})
      send(key, idempotent_call{std::string(200, has_rows ? 'x' : 'y'), 1});
    sync();
    for (const auto* key : {"a", "b", "c"}) finish(key, {.reply = state_of_size(400)});
    const auto command = begin_exchange(1000);
    EXPECT_EQ(command.handled.size() + command.extension.requests.size(), 2u);
    end_exchange(command);
  }
}

TEST_F(host_edges, a_new_token_does_not_let_an_unsaved_message_go_out) {
  start();
  send("a");
  auto raising = begin_exchange();
  raising.token_floor = std::uint64_t{1} << 41;
  finish("a", {.outbox = {{.kind = outgoing_kind::commit, .key = "b"}}});
  end_exchange(raising);
  ASSERT_GE(core().shards().grants()[shard_of("a")].token, raising.token_floor);
  send("a");
  EXPECT_THAT(transmitted, testing::IsEmpty());
}

TEST_F(host_edges, a_traced_reply_says_that_it_waits_only_if_there_is_a_save) {
  start();
  for (const std::size_t size : {0, 1}) {
    send("a", {}, [](key_request& request) { request.is_traced = true; });
    effects();
    finish("a", {.state = state_of_size(size)});
    EXPECT_EQ(effects(), size == 0 ? "a: same" : "on a majority of the nodes");
  }
}

TEST_F(host_edges, a_reminder_counts_only_lost_nodes_as_crashes_and_an_erasure_ends_its_backoff) {
  start();
  call("a", {.alarms = {{"r", 1}}});
  finish("a", {.outcome = handler_outcome::failed});
  sync();
  EXPECT_EQ(saved("a").alarms.at(0).crashes, 0);
  const auto first_delay = last_retry_delay;
  call("a", {}, key_scan::erase_key{});
  send("a", key_control::revive_reminder{"r"});
  sync();
  finish("a", {.outcome = handler_outcome::node_lost});
  sync();
  EXPECT_EQ(saved("a").alarms.at(0).crashes, 1);
  EXPECT_EQ(last_retry_delay, first_delay);
}

TEST_F(host_edges, before_version_6_an_outbox_is_sent_without_counting_crashes) {
  is_finalized = false;
  adjust_view = [](view& answer) { answer.is_version_6 = false; };
  start();
  EXPECT_EQ(call("a", {.outbox = {{.key = "b"}}}), "a: changed; send 1 to b");
}

TEST_F(host_edges, an_outbox_is_not_sent_again_until_an_expired_lease_is_renewed) {
  start();
  call("a", {.outbox = {{.key = "b"}}});
  core().on_transmitted("a", transmitted.back(), attempt_failure::not_handled);
  sync();
  now += holder_lease + 1min;
  core().tick(100);
  EXPECT_EQ(transmitted.size(), 1U);
  pass(1s);
  EXPECT_EQ(transmitted.size(), 2U);
}

TEST_F(host_edges, the_crashes_of_a_message_are_saved_and_a_retry_by_an_operator_clears_them) {
  start();
  call("a", {.outbox = {{.key = "b"}}});
  core().on_transmitted("a", transmitted.back(), attempt_failure::node_lost);
  sync();
  EXPECT_EQ(saved("a").extension().outbox.at(0).crashes, 1);
  send("a", dead_letters::steer_outbox{dead_letters::outbox_action::retry, transmitted.back().position});
  EXPECT_EQ(core().find("a")->stored().extension().outbox.at(0).crashes, 0);
}

TEST_F(host_edges, a_probe_follows_the_callers_of_turns_and_fails_only_the_call_that_closes_the_cycle) {
  start();
  const auto called_by = [this](const std::string& key) {
    return [=, this](key_request& request) {
      request.caller = {"shop", key, core().find(key)->actor.turn()->number};
    };
  };
  for (const auto* key : {"a", "c"}) send(key);
  send("b", {}, called_by("a"));
  send("a", {}, called_by("b"));
  send("a", {}, called_by("c"));
  send("a");
  pass(50ms);
  for (; !probes.empty(); probes.pop_front()) {
    ASSERT_NE(probes.front().path.back().number, 0u);
    send(probes.front().path.back().key, probes.front());
  }
  EXPECT_THAT(effects(), testing::EndsWith("shop/a -> shop/b -> shop/a"));
  EXPECT_EQ(core().find("a")->queue.waiting().size(), 2u);
  send("b", key_control::deadlock_probe{1, {{"shop", "b", 999}}});
  EXPECT_THAT(probes, testing::IsEmpty()) << "that turn is over";
}

TEST_F(host_edges, the_work_of_one_tick_is_bounded) {
  settings.waiting_for_key_max = 1000;
  settings.idle = 1s;
  start();
  for (int number = 0; number < 2100; ++number) {
    send(std::to_string(number));
    finish(std::to_string(number));
  }
  for (int number = 0; number < 300; ++number)
    send("busy", {}, [](key_request& request) { request.caller = {"other", "x", 1}; });
  now += 1s;
  core().tick(10'000);
  EXPECT_EQ(killed.size(), 2048u);
  EXPECT_EQ(std::exchange(probes, {}).size(), 256u);
  const auto turn = core().find("busy")->actor.turn()->number;
  send("busy", key_control::deadlock_probe{99'999, {{"other", "y", 2}, {"shop", "busy", turn}}});
  EXPECT_EQ(probes.size(), 257u);
}

}  // namespace

}  // namespace bulwark::consensus::keys::simulation
