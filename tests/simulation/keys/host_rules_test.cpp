// SPDX-License-Identifier: BSD-3-Clause
#include "core/keys/group_commit.hpp"
#include "scripted_host.hpp"

namespace bulwark::consensus::keys::simulation {

// Goal: the core of a key host follows the rules that a random run cannot judge, such as limits, delays and
// the order of requests. Method: scripts of events, with their exact effects.
namespace {

using host_rules = scripted_host;
using dead_letters::outbox_action, dead_letters::steer_outbox, key_control::lock_step, testing::HasSubstr;

lock_operation try_lock() { return {lock_step::acquire, {"name", 1, 9}, 2s, 0, true}; }
outgoing entry_for(std::string key, outgoing_kind kind = outgoing_kind::message) {
  return {.kind = kind, .key = std::move(key)};
}

TEST_F(host_rules, a_read_during_a_save_waits_for_that_save_and_causes_no_other) {
  start();
  call("a");
  send("a");
  finish("a", {.state = state_of_size(1)});
  const auto in_flight = begin_exchange();
  send("a");
  finish("a", {.state = state_of_size(1)});
  EXPECT_EQ(effects(), "run a; run a");
  EXPECT_FALSE(core().needs_exchange());
  lagging_replica.emplace();
  send("b");
  EXPECT_EQ(core().waiting_for_storage(), 3u);
  EXPECT_EQ(core().served_by({.loaded = {{}}}), 3u);
  end_exchange(in_flight);
  EXPECT_EQ(effects(), "a: changed; a: same");
  EXPECT_EQ(core().waiting_for_storage(), 1u);
}

TEST_F(host_rules, without_the_lease_no_turn_begins_and_no_reply_leaves) {
  start();
  for (const auto* key : {"a", "b"}) call(key);
  send("a");
  now += holder_lease;
  finish("a");
  send("b");
  EXPECT_EQ(effects(), "run a");
  sync();
  EXPECT_EQ(effects(), "a: same; run b");
}

TEST_F(host_rules, an_exchange_keeps_to_its_size) {
  start();
  for (const auto* key : {"a", "b", "c"}) {
    send(key);
    finish(key, {.state = state_of_size(999)});
  }
  EXPECT_EQ(begin_exchange(2000).extension.records.size(), 2u);
  EXPECT_TRUE(core().needs_exchange());
}

TEST_F(host_rules, a_delivered_commit_causes_no_exchange_until_a_tick_or_a_reply_needs_one) {
  start();
  for (const std::string key : {"ticked", "asked"}) {
    call(key, {.outbox = {{.kind = outgoing_kind::commit, .service = "shop", .key = "b"}}});
    core().on_transmitted(key, transmitted.back(), {});
    EXPECT_FALSE(core().needs_exchange());
    if (key == "ticked") {
      core().tick(100);
    } else {
      send(key, name_lookup{});
    }
    EXPECT_TRUE(core().needs_exchange());
    sync();
    EXPECT_EQ(saved(key), kept_key{});
  }
}

TEST(group_commit, waits_only_for_many_callers_and_no_longer_than_a_write_takes) {
  const instant now{1h};
  const auto delay = [now](std::size_t served, duration write_time, std::size_t waiting,
                           duration later = {}) {
    group_commit gathering;
    gathering.on_written(served, 2, now - write_time, now);
    return gathering.is_waiting() ? gathering.delay(waiting, now + later) : -1ms;
  };
  EXPECT_EQ(delay(5, 1ms, 2), -1ms);
  EXPECT_EQ(delay(6, 1ms, 7), 1ms);
  EXPECT_EQ(delay(6, 1ms, 8), 0ms);
  EXPECT_EQ(delay(6, 1s, 7, 1ms), 1ms);
  EXPECT_EQ(delay(6, 1s, 7, 3ms), 0ms);
  EXPECT_EQ(delay(1000, 1ms, 128), 0ms);
}

TEST_F(host_rules, before_version_7_the_loads_of_an_exchange_keep_to_its_size_too) {
  is_finalized = false;
  start();
  for (const auto* key : {"a", "b", "c"}) send(key);
  sync();
  for (const auto* key : {"a", "b", "c"}) finish(key, {.state = state_of_size(99)});
  const auto saving = begin_exchange(200);
  EXPECT_EQ(saving.saves.size(), 2u);
  end_exchange(saving);
  EXPECT_THAT(pass(1h), HasSubstr("kill a; kill b; kill c"));
  sync();
  call("a");
  for (const auto* key : {"b", "c", "d", "e"}) send(key);
  EXPECT_EQ(begin_exchange(199).loads.size(), 2u);
}

TEST_F(host_rules, only_idle_actors_are_stopped_to_keep_the_limit) {
  start();
  for (const auto* key : {"a", "b", "c", "d"}) call(key);
  send("a");
  core().tick(2);
  EXPECT_EQ(effects(), "run a; kill b; kill c");
  send("a");
  core().abandon();
  EXPECT_THAT(effects(), testing::ContainsRegex("kill d; kill a; a: unknown.*a: try another host"));
}

TEST_F(host_rules, a_stuck_actor_fails_its_requests_and_cancels_the_release_of_its_shard) {
  start();
  call("a", {.outbox = {entry_for("b")}});
  send("a");
  core().release(shard_of("a"));
  send("a");
  EXPECT_EQ(pass(10s), "run a; reroute a; log; a: hung; kill a");
  killed.clear();
  EXPECT_EQ(pass(10s), "");
  core().release(shard_of("a"));
  send("a");
  EXPECT_EQ(pass(1s), "a: not handled, the key's actor is blocked in a handler; search");
}

TEST_F(host_rules, a_moving_shard_serves_keyed_callers_only_while_a_turn_looks_blocked) {
  start();
  call("a");
  send("a");
  core().release(shard_of("a"));
  const auto from_a_key = [](key_request& request) { request.caller = {"shop", "b", 7}; };
  now += 1s;
  send("a", {}, from_a_key);
  send("a", key_control::deadlock_probe{});
  EXPECT_EQ(effects(), "run a");
  finish("a");
  EXPECT_EQ(effects(), "a: same; reroute a; kill a");
}

TEST_F(host_rules, only_the_youngest_call_of_a_cycle_fails) {
  start();
  for (const auto* key : {"a", "b", "c"}) send(key);
  sync();
  const auto ask_from = [&](const std::string& caller, const std::string& receiver) {
    send(receiver, {}, [&](key_request& request) {
      request.caller = {"shop", caller, core().find(caller)->actor.turn()->number};
    });
  };
  const auto deliver_probes = [&] {
    for (; !probes.empty(); probes.pop_front()) send(probes.front().path.back().key, probes.front());
    return effects();
  };
  send("a");
  ask_from("a", "b");
  ask_from("b", "c");
  pass(49ms);
  EXPECT_EQ(probes.size(), 0u);
  pass(1ms);
  pass(249ms);
  EXPECT_EQ(probes.size(), 2u);
  EXPECT_EQ(deliver_probes(), "");
  ask_from("c", "a");
  pass(1ms);
  EXPECT_EQ(deliver_probes(),
            "a: invalid, deadlock: these keyed actors call each other in a cycle: shop/a -> shop/b -> shop/c "
            "-> shop/a");
}

TEST_F(host_rules, the_steps_of_a_transaction_pass_a_full_queue) {
  settings.waiting_for_key_max = 3;
  start();
  EXPECT_EQ(call("a", {}, step_of(1, lock_step::acquire)), "a: done");
  EXPECT_EQ(call("a", {}, try_lock()), "a: false");
  send("a", step_of(2, lock_step::acquire));
  send("a", step_of(3, lock_step::acquire), [&](key_request& request) { request.worth_lock_until = now; });
  send("a");
  send("a");
  send("a", try_lock());
  send("a", step_of(2, lock_step::abort));
  EXPECT_EQ(pass(1999ms), "a: overloaded; a: false; a: expired; a: done");
  EXPECT_EQ(pass(1ms), "a: expired; run a");
  send("a", try_lock());
  finish("a");
  send("a", try_lock());
  EXPECT_EQ(effects(), "a: false; a: same; a: true");
}

TEST_F(host_rules, a_slow_key_sheds_new_work_that_would_expire_in_its_queue) {
  start();
  call("a");
  for (int turn = 0; turn < 300; ++turn) {
    for (int copy = 0; copy < 3; ++copy)
      send("a", {}, [&](key_request& request) {
        request.is_new_work = true;
        request.start_by = now + 4s;
      });
    now += 100ms;
    finish("a");
    sync();
  }
  EXPECT_THAT(effects(), HasSubstr("a: shed"));
  EXPECT_THAT(core().find("a")->queue.waiting().size(), testing::AllOf(testing::Gt(20u), testing::Lt(45u)));
  for (int copy = 0; copy < 20; ++copy) send("a", {}, [&](key_request& request) { request.start_by = now; });
  EXPECT_EQ(effects(), "");
}

TEST_F(host_rules, a_hold_ends_with_its_time_or_its_shard_and_a_prepared_key_keeps_asking) {
  start();
  for (const auto* key : {"a", "b", "c"}) {
    call(key, {}, step_of(1, lock_step::acquire));
    call(key, {.state = state_of_size(1)}, step_of(1, lock_step::call));
  }
  EXPECT_EQ(call("a", {}, step_of(1, lock_step::prepare)), "a: true");
  send("b", step_of(1, lock_step::call));
  core().release(shard_of("c"));
  EXPECT_EQ(pass(1s), "run b; kill c");
  EXPECT_FALSE(core().find("c"));
  EXPECT_THAT(pass(1s), testing::StartsWith("inquire a; kill b; b: not handled"));
  EXPECT_EQ(pass(999ms), "");
  EXPECT_EQ(pass(1ms), "inquire a");
}

TEST_F(host_rules, a_key_grows_only_within_its_limits) {
  settings.key_bytes_max = 1000;
  settings.bytes_max = 3000;
  start();
  EXPECT_THAT(call("a", {.state = state_of_size(1001)}),
              HasSubstr("it takes 1001 bytes; expected at most 1000; kill a"));
  EXPECT_EQ(call("a", {.state = state_of_size(1000)}), "a: changed");
  call("flow", {.label_and_retention = {{"running", 0}}});
  lack_of_memory = "no memory";
  EXPECT_THAT(call("b", {.state = state_of_size(1)}), HasSubstr("no memory"));
  EXPECT_EQ(call("b", {.state = state_of_size(2000)}, outbox_message{}), "b: done");
  EXPECT_THAT(call("c", {.state = state_of_size(1)}), HasSubstr("is full; delete keys"));
  EXPECT_EQ(call("b", {.state = state_of_size(2000)}), "b: same");
  EXPECT_EQ(call("flow", {.state = state_of_size(1)}), "flow: changed");
  EXPECT_EQ(call("c", {.state = state_of_size(3000)}, outbox_message{}), "c: done");
  EXPECT_THAT(call("d", {.state = state_of_size(1)}, outbox_message{}), HasSubstr("is full"));
}

TEST_F(host_rules, a_transaction_keeps_the_limits_too) {
  settings.key_bytes_max = 1000;
  start();
  call("a", {.outbox = {entry_for("b")}});
  call("a", {}, step_of(1, lock_step::acquire));
  EXPECT_THAT(call("a", {.state = state_of_size(900)}, step_of(1, lock_step::call)),
              HasSubstr("with its undelivered outbox"));
  call("a", {}, lock_operation{lock_step::acquire, {}, 1s});
  EXPECT_EQ(call("a", {}, lock_operation{lock_step::call, {}}), "a: same");
  EXPECT_THAT(call("a", {.state = state_of_size(1)}, lock_operation{lock_step::call, {}}),
              HasSubstr("read-only"));
  core().on_transmitted("a", transmitted.at(0), attempt_failure::handled);
  EXPECT_EQ(call("a", {.state = state_of_size(700)}), "a: changed")
      << "a failing receiver does not use up the key";
}

TEST_F(host_rules, an_idempotent_call_stores_a_value_or_the_error_of_a_change) {
  start();
  for (const std::size_t size : {0, 256})
    EXPECT_THAT(call("a", {}, idempotent_call{std::string(size, 'x'), 1}), HasSubstr("1 to 255"));
  const idempotent_call order{std::string(255, 'x'), 1};
  EXPECT_THAT(call("a", {.reply = state_of_size(kept_bytes_max + 1)}, order),
              HasSubstr("the reply to an idempotent"));
  turn_result error{
      .outcome = handler_outcome::failed, .reply = state_of_size(kept_bytes_max), .is_reply_a_value = false};
  EXPECT_EQ(call("a", error, order), "a: same");
  error.state = state_of_size(1);
  EXPECT_EQ(call("a", error, order), "a: changed");
  EXPECT_EQ(call("a", error, order), "a: stored");
  EXPECT_EQ(call("a", {}, idempotent_call{order.name, 3}), "a: other type");
}

TEST_F(host_rules, on_an_almost_full_disk_keys_only_shrink_and_workflows_finish) {
  start();
  call("a", {.state = state_of_size(9)});
  call("flow", {.label_and_retention = {{"running", 0}}});
  is_disk_short = true;
  EXPECT_THAT(call("a", {.state = state_of_size(10)}), HasSubstr("disk is almost full"));
  EXPECT_THAT(call("b", {.state = state_of_size(1)}, outbox_message{}), HasSubstr("disk is almost full"));
  EXPECT_THAT(call("a", {}, idempotent_call{"x", 1}), HasSubstr("disk is too full"));
  EXPECT_EQ(call("a", {.state = state_of_size(8)}), "a: changed");
  EXPECT_EQ(call("flow", {.state = state_of_size(1)}), "flow: changed");
}

TEST_F(host_rules, full_request_records_refuse_only_what_needs_another) {
  settings.request_bytes_max = 1;
  start();
  EXPECT_EQ(call("a", {.outcome = handler_outcome::refused}, outbox_message{"b", {1, 1}}), "a: done");
  EXPECT_EQ(call("a", {}, outbox_message{"b", {1, 2}}), "a: done");
  EXPECT_THAT(call("a", {}, outbox_message{"c", {1, 1}}), HasSubstr("no room for more receipts"));
  EXPECT_THAT(call("a", {}, idempotent_call{"x", 1}), HasSubstr("no room for more idempotency keys"));
}

TEST_F(host_rules, a_table_of_version_1_keeps_16_replies_for_a_day_and_has_no_outboxes) {
  is_finalized = false;
  adjust_view = [](view& answer) {
    answer.is_version_2 = answer.is_version_3 = false;
    answer.requests.clear();
  };
  start();
  for (char name = 'a'; name <= 'z'; ++name) call("a", {}, idempotent_call{{name}, 1});
  EXPECT_EQ(saved("a").answers.size(), 16u);
  EXPECT_EQ(call("a", {.state = state_of_size(1)}, idempotent_call{"z", 1}), "a: stored");
  EXPECT_THAT(call("a", {.outbox = {entry_for("b")}}), HasSubstr("are off"));
  EXPECT_THAT(call("a", {}, try_lock()), HasSubstr("are off"));
  EXPECT_THAT(call("a", {}, outbox_message{}), HasSubstr("are off"));
  EXPECT_EQ(call("a", {}, key_scan::erase_key{}), "a: false");
  pass(24h);
  EXPECT_EQ(saved("a"), kept_key{});
}

TEST_F(host_rules, a_failing_reminder_backs_off_until_it_is_replaced) {
  start();
  const auto delay_after_failure = [&] {
    sync();
    pass(1min);
    finish("a", {.outcome = handler_outcome::refused});
    return last_retry_delay;
  };
  call("a", {.alarms = {{"r", time_of_day_ms() + 1}}});
  EXPECT_EQ(pass(1ms), "remind r");
  finish("a", {.outcome = handler_outcome::failed});
  EXPECT_GE(delay_after_failure(), 8s);
  call("a", {.alarms = {{"r", time_of_day_ms() + 1}}});
  EXPECT_LE(delay_after_failure(), 6s);
  EXPECT_EQ(call("a", {.is_erased = true}), "a: changed");
  EXPECT_EQ(saved("a"), kept_key{});
  call("a", {.state = state_of_size(1), .alarms = {{"r", time_of_day_ms() + 1}}});
  EXPECT_EQ(call("a", {}, key_scan::erase_key{}), "kill a; a: true");
  EXPECT_EQ(saved("a"), kept_key{});
}

TEST_F(host_rules, a_reminder_that_crashes_other_nodes_is_isolated_and_then_dead) {
  start();
  call("a", {.alarms = {{"r", 1, crash_policy::dead_letter_after - 1}}});
  adjust_view = [](view& answer) { answer.due = {"a"}; };
  EXPECT_EQ(pass(1s), "");
  may_isolate = true;
  EXPECT_EQ(pass(1s), "suspect; remind r");
  finish("a", {.outcome = handler_outcome::node_lost});
  adjust_view = {};
  EXPECT_EQ(pass(1min), "log; kill a");
  EXPECT_EQ(table.kept.dead_reminders.size(), 1u);
  send("a", key_control::revive_reminder{"r"});
  EXPECT_EQ(pass(0s), "a: done; remind r");
}

/// The parameter says whether the upgrade is finalized.
struct host_rules_by_version : scripted_host, testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(finalized, host_rules_by_version, testing::Bool());

TEST_P(host_rules_by_version, a_reminder_waits_for_the_save_of_the_last_one_and_by_option_for_the_outbox) {
  is_finalized = GetParam();
  settings.waits_for_outbox = true;
  start();
  EXPECT_EQ(call("a", {.alarms = {{"r", 1}, {"s", 2}}, .outbox = {entry_for("b")}}),
            "a: changed; send 1 to b");
  EXPECT_EQ(call("a"), "a: same");
  core().on_transmitted("a", transmitted.at(0), {});
  sync();
  finish("a");
  EXPECT_EQ(effects(), "remind r");
  EXPECT_EQ(pass(0s), "remind s");
}

TEST_F(host_rules, a_watcher_delays_nobody_and_runs_when_its_key_finishes_or_its_time_is_up) {
  start();
  EXPECT_EQ(call("a", {.label_and_retention = {{"running", 0}}}, finish_watch{1s}), "a: changed");
  for (const auto time : {1s, 2s, 4s}) send("a", finish_watch{time});
  for (int watcher = 0; watcher < 2; ++watcher) {
    EXPECT_EQ(pass(999ms), "");
    EXPECT_EQ(pass(1ms), "run a");
    finish("a");
    effects();
  }
  EXPECT_EQ(call("a", {.label_and_retention = {{"done", 1000}}}), "run a; a: changed");
  for (const auto* key : {"b", "c"}) {
    call(key, {.label_and_retention = {{"running", 0}}});
    send(key, finish_watch{1s});
  }
  core().release(shard_of("b"));
  EXPECT_EQ(effects(), "reroute b; kill b");
  core().abandon();
  EXPECT_THAT(effects(), HasSubstr("c: try another host"));
}

TEST_F(host_rules, an_operator_steers_only_the_oldest_message_for_a_receiver) {
  start();
  const auto message = entry_for("b"), news = entry_for("t", outgoing_kind::publication);
  EXPECT_EQ(
      call("a", {.outbox = {message, message, message, entry_for("b", outgoing_kind::commit), news, news}}),
      "a: changed; send 1 to b; send 2 to t");
  const auto steer = [&](outbox_action action, std::size_t index) {
    return call("a", {}, steer_outbox{action, saved("a").extension().outbox.at(index).position});
  };
  EXPECT_EQ(core().on_transmitted("a", transmitted.at(0), attempt_failure::handled), 1u);
  EXPECT_EQ(steer(outbox_action::retry, 1), "a: 0");
  EXPECT_EQ(steer(outbox_action::retry, 0), "a: 1");
  EXPECT_EQ(pass(0s), "send 1 to b");
  EXPECT_EQ(steer(outbox_action::discard, 0), "a: 1; send 1 to b");
  EXPECT_EQ(steer(outbox_action::discard_all, 0), "a: 2; send 1 to b");
  EXPECT_EQ(steer(outbox_action::discard, 0), "a: 0");
}

TEST_F(host_rules, an_attempt_after_a_crash_is_counted_before_it_begins_and_not_if_its_key_moves) {
  start();
  call("a", {.outbox = {entry_for("b")}});
  const auto crashes = [&] { return saved("a").extension().outbox.at(0).crashes; };
  for (const auto* attempt : {"send 1 to b", "suspect; send 1 to b"}) {
    core().on_transmitted("a", transmitted.back(), attempt_failure::node_lost);
    sync();
    EXPECT_EQ(pass(1min), "");
    EXPECT_EQ(pass(0s), attempt);
  }
  EXPECT_EQ(crashes(), 3);
  core().release(shard_of("a"));
  sync();
  EXPECT_EQ(crashes(), 2);
}

TEST_F(host_rules, a_traced_request_learns_what_it_waits_for) {
  start();
  const auto reason = [&](const std::string& key, request_kind kind = {}) {
    effects();
    send(key, std::move(kind), [](key_request& request) { request.is_traced = true; });
    return effects();
  };
  for (const auto* key : {"a", "b", "c"}) call(key);
  call("d", {}, try_lock());
  delays_reads = true;
  EXPECT_EQ(reason("new"), "for the key's state to load");
  EXPECT_EQ(reason("a"), "run a");
  EXPECT_EQ(reason("a"), "for the key's earlier requests");
  EXPECT_EQ(reason("b", idempotent_call{"x", 1}), "for the lookup of its idempotency key");
  EXPECT_EQ(reason("d"), "for a transaction that holds the key");
  now += holder_lease;
  EXPECT_EQ(reason("c"), "for the node to renew its lease");
}

}  // namespace

}  // namespace bulwark::consensus::keys::simulation
