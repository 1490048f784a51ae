// SPDX-License-Identifier: BSD-3-Clause
// Goal: the key host keeps its limits, gives every request a true outcome when it fails, and works with the
// table of an older release. Method: real hosts in virtual time. The watchdog runs in child processes, in
// real time.
#include <csignal>
#include <thread>

#include "bulwark/actors/part_metrics.hpp"
#include "bulwark/consensus/cluster_node.hpp"
#include "bulwark/consensus/node_in_memory.hpp"
#include "keyed/key_activations.hpp"
#include "keyed/lease_watchdog.hpp"
#include "keyed_accounts.hpp"

namespace bulwark::test::banking {

using key_exchange = consensus::keys::exchange;

class key_host_test : public keyed_accounts_test {
 protected:
  template <class Message = deposit>
  auto send(const std::string& name, const Message& message = {}) {
    auto reply = testkit::started(world.system(), ask(key(name), 60s, message));
    world.drain();
    return reply;
  }
  auto record_exchanges() {
    auto exchanges = std::make_shared<std::vector<key_exchange>>();
    intercept = [exchanges](const caf::message& command) {
      if (command.match_elements<key_exchange>()) exchanges->push_back(command.get_as<key_exchange>(0));
    };
    return exchanges;
  }
  void start_host(decltype(consensus::keyed_kind::spawn) spawn) {
    auto kind = keyed_kind_of("account", keyed_options{.turn_limit = 1s}, keep_account, &shared, 1U);
    kind.spawn = std::move(spawn);
    auto host = consensus::key_host_child(ties(1), kind,
                                          [this](std::uint32_t node) { return shared.hosts.at(node); });
    host.ref = shared.hosts[1] = make_stable_ref(world.system());
    start(1, host);
  }
  /// Returns two one-letter keys of the same shard.
  static std::pair<std::string, std::string> keys_of_one_shard() {
    std::map<std::uint32_t, std::string> by_shard;
    for (char letter = 1;; ++letter) {
      const std::string name{letter};
      const auto [found, is_new] = by_shard.emplace(consensus::keys::shard_of(name), name);
      if (!is_new) return {found->second, name};
    }
  }
  std::uint64_t stored_bytes() { return await(ask(state, 1s, consensus::keys::count{})).value.value().bytes; }
};

TEST(keyed_options_test, each_limit_is_validated) {
  EXPECT_EQ(keyed_options{}.validate(), "");
  for (const auto field : {&keyed_options::idle, &keyed_options::turn_limit, &keyed_options::patience,
                           &keyed_options::request_retention})
    for (const auto days : {0, 365, 366}) {
      keyed_options options;
      options.*field = days * 24h;
      EXPECT_EQ(options.validate().empty(), days == 365);
    }
  for (const auto& options : {keyed_options{.waiting_max = 0},
                              {.waiting_for_key_max = 0},
                              {.bytes_max = 0},
                              {.request_bytes_max = 0}})
    EXPECT_NE(options.validate(), "");
}

TEST_F(key_host_test, limits_are_exact) {
  options.waiting_max = 2;
  options.turn_limit = 300ms;
  start_nodes(1);
  for (const std::size_t size : {255, 256}) {
    EXPECT_EQ(send(std::string(size, 'k'))->value.has_value(), size == 255);
    EXPECT_EQ(once(std::string(size, 'r')).value.has_value(), size == 255);
  }
  const auto in_time = send("a", accounts::pass_on{});
  const auto too_slow = send("b", accounts::pass_on{"cde"});
  EXPECT_EQ(send("c")->error.value(), service_error::overloaded);
  world.advance(2s);
  EXPECT_TRUE(in_time->value);
  EXPECT_TRUE(too_slow->error);
}

TEST_F(key_host_test, a_request_expires_while_no_host_has_its_key) {
  options.patience = 2s;
  cut_off = {1};
  start_nodes(1);
  const auto expiring = send("k");
  world.advance(1900ms);
  EXPECT_TRUE(expiring->pending());
  world.advance(600ms);
  EXPECT_EQ(expiring->error.value(), service_error::expired);
  const auto abandoned = send("k");
  kill_now(shared.hosts.at(1));
  world.drain();
  EXPECT_EQ(outcome_of(abandoned->error.value()), request_outcome::not_done);
}

TEST_F(key_host_test, a_crashing_host_reports_the_outcome_of_each_request_at_once) {
  start_nodes(1);
  EXPECT_EQ(balance(), 0);
  cut_off = {1};
  const auto started = {send("k"), send("k"), send("k", accounts::pass_on{})};
  const auto waiting = send("k");
  kill_now(shared.hosts.at(1));
  world.drain();
  for (const auto& reply : started) EXPECT_EQ(outcome_of(reply->error.value()), request_outcome::unknown);
  EXPECT_EQ(outcome_of(waiting->error.value()), request_outcome::not_done);
}

TEST_F(key_host_test, forwarded_requests_fail_at_once_with_either_host) {
  start_nodes(2);
  for (const std::uint32_t node : {1, 2}) {
    std::vector<std::shared_ptr<const testkit::reply<int>>> replies;
    for (char name = 'a'; name <= 'z'; ++name) replies.push_back(send({name}, accounts::pass_on{}));
    kill_now(shared.hosts.at(node));
    world.advance(300ms);
    for (const auto& reply : replies) EXPECT_FALSE(reply->pending());
    world.advance(8s);
  }
}

TEST_F(key_host_test, requests_need_no_timer_and_an_idle_host_only_renews_its_lease) {
  start_nodes(3);
  const auto before = world.now();
  for (char name = 'a'; name <= 'z'; ++name) EXPECT_EQ(send({name})->value, 1);
  EXPECT_EQ(once("request").value, 2);
  EXPECT_EQ(world.now(), before);
  const auto exchanges = record_exchanges();
  EXPECT_EQ(balance(), 2);
  EXPECT_TRUE(exchanges->empty()) << "a read writes nothing";
  world.advance(10 * consensus::holder_renewal);
  EXPECT_LE(exchanges->size(), 33U);
  for (const auto& exchange : *exchanges)
    EXPECT_TRUE(exchange.saves.empty() && exchange.schemas.empty() && exchange.default_state.form.empty() &&
                !exchange.may_isolate);
}

TEST_F(key_host_test, a_draining_host_waits_for_the_others_unless_it_is_the_last) {
  start_nodes(2);
  EXPECT_TRUE(holds_drain(2));
  draining = {2};
  world.advance(consensus::holder_renewal);
  EXPECT_TRUE(holds_drain(2));
  world.advance(2s);
  EXPECT_FALSE(holds_drain(2));
  draining = {1, 2};
  world.advance(consensus::holder_renewal);
  EXPECT_FALSE(holds_drain(1));
}

TEST_F(key_host_test, erasing_a_key_removes_its_reminders) {
  start_nodes(1);
  send("k");
  send("k", accounts::schedule{"quick"});
  world.advance(1600ms);
  EXPECT_THAT(part_metrics(), testing::Contains(testing::Field(&metric_sample::value, stored_bytes())));
  send("k", accounts::close_account{});
  world.advance(5s);
  EXPECT_EQ(stored_bytes(), 0U);
}

TEST_F(key_host_test, an_older_table_remembers_16_requests_for_a_day) {
  intercept = [](caf::message& command) {
    if (!command.match_elements<key_exchange>()) return;
    const auto full = command.get_as<key_exchange>(0);
    command =
        caf::make_message(key_exchange{full.host, full.now_ms, full.known_version, full.saves, full.loads,
                                       full.given_up, full.silent, full.drains, full.leaves});
  };
  start_nodes(1);
  for (int request = 1; request <= 17; ++request) once(std::to_string(request));
  EXPECT_EQ(status(), "");
  world.advance(10s);
  EXPECT_THAT(status(), HasSubstr("only 16 idempotency keys"));
  EXPECT_EQ(once("2").value, 2);
  EXPECT_EQ(once("1").value, 18);
  for (const auto* request : {"large", "larger"})
    EXPECT_TRUE(once(request, accounts::statement{200'000}).value);
  send("k", accounts::close_account{});
  stop_all();
  EXPECT_EQ(status(), "");
  EXPECT_GT(stored_bytes(), 200'000U);
  world.advance(24h);
  start_nodes(1);
  EXPECT_EQ(stored_bytes(), 0U);
}

TEST_F(key_host_test, a_table_that_is_exactly_at_its_limit_is_full) {
  start_nodes(1);
  once("a");
  const auto exchanges = record_exchanges();
  world.advance(1s);
  const auto usage = await(ask(state, 1s, exchanges->back())).value.value().usage;
  stop_all();
  options.bytes_max = usage.key_bytes;
  options.request_bytes_max = usage.request_bytes;
  start_nodes(1);
  EXPECT_TRUE(send("other")->error);
  EXPECT_EQ(once("b").error.value(), service_error::overloaded);
}

TEST_F(key_host_test, a_call_that_has_timed_out_is_no_part_of_a_cycle) {
  start_nodes(1);
  const auto waiting = send("b", accounts::pass_on{"a"});
  send("a", accounts::knock{"b"});
  world.advance(3s);
  EXPECT_EQ(waiting->value, 0);
}

TEST_F(key_host_test, requests_for_an_actor_that_cannot_be_stopped_are_rejected) {
  caf::actor stuck;
  start_host([&](caf::actor_system& system, const key_start&) {
    stuck = make_relay(system, [](const letter&) {});
    return stuck;
  });
  const auto hung = send("k"), queued = send("k");
  world.advance(3s);
  EXPECT_EQ(hung->error.value(), service_error::hung);
  EXPECT_EQ(queued->error.value(), service_error::not_handled);
  EXPECT_EQ(send("k")->error.value(), service_error::not_handled);

  caf::anon_send(shared.hosts.at(1), consensus::keys::key_ended{"k", stuck.id(), {}});
  world.drain();
  const auto exchanges = record_exchanges();
  stop_all();
  EXPECT_TRUE(std::ranges::any_of(*exchanges, &key_exchange::leaves))
      << "its shard can move once it has ended";
}

TEST_F(key_host_test, every_request_for_an_unreadable_state_gets_the_error) {
  start_host([](caf::actor_system&, const key_start&) -> caf::actor { throw schema_error{"unreadable"}; });
  world.advance(1s);
  const auto first = testkit::started(world.system(), ask(key("k"), 60s, deposit{}));
  const auto second = send("k");
  EXPECT_TRUE(first->error);
  EXPECT_TRUE(second->error);
}

TEST_F(key_host_test, calls_between_keys_complete_while_their_shard_moves) {
  start_nodes(2);
  const auto [caller, callee] = keys_of_one_shard();
  const auto route = "uvwxyz" + callee;
  for (const std::uint32_t node : {1, 2}) {
    const auto reply = send(caller, accounts::pass_on{route});
    draining = {node};
    world.advance(4s);
    EXPECT_EQ(reply->value, 0);
    EXPECT_FALSE(holds_drain(node));
  }
}

TEST_F(key_host_test, a_cycle_is_named_while_its_shards_move) {
  start_nodes(2);
  for (const std::uint32_t node : {1, 2}) {
    const auto reply = send("a", accounts::pass_on{"bcdefga"});
    draining = {node};
    world.advance(4s);
    EXPECT_THAT(error_sentence(reply->error.value()), HasSubstr("account/g -> account/a"));
  }
}

TEST(keyed_names, a_renamed_service_answers_under_all_its_names) {
  testkit::deterministic_system world{consensus::add_cluster_messages};
  const keyed_options options{.former_names = {"wallet", "purse"}};
  bank shared;
  const auto kind = [&](const services&) {
    return keyed_kind_of("account", options, keep_account, &shared, 1U);
  };
  const consensus::node_in_memory node{world.system(), {consensus::keyed_part("account", kind, options)}};
  testkit::observed_tree tree{world, node.tree()};
  int deposits = 0;
  for (const auto* name : {"wallet", "purse", "account"}) {
    const auto reply = testkit::started(world.system(), ask(node.names().keyed(name)["k"], 5s, deposit{}));
    tree.advance(1s);
    EXPECT_EQ(reply->value, ++deposits);
  }
}

TEST(key_lease_watchdog, is_armed_by_the_first_handler) {
  const auto run = [] {
    consensus::lease_watchdog watchdog;
    const auto start = std::chrono::steady_clock::now();
    watchdog.extend(start + 1ms);
    if (watchdog.enter(start)) std::this_thread::sleep_for(5s);
  };
  EXPECT_EXIT(run(), testing::KilledBySignal(SIGKILL), "");
}

TEST(key_lease_watchdog, never_fires_before_the_lease_ends) {
  const auto run = [] {
    consensus::lease_watchdog watchdog;
    const auto start = std::chrono::steady_clock::now();
    watchdog.extend(start + consensus::lease_watchdog::grace);
    if (watchdog.enter(start)) std::this_thread::sleep_for(1ms);
    std::_Exit(0);
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(0), "");
}

TEST(key_lease_watchdog, kills_only_a_process_whose_handler_outlasts_the_lease) {
  const auto run = [](int handlers, duration renewal) {
    consensus::lease_watchdog watchdog;
    const auto start = std::chrono::steady_clock::now();
    watchdog.extend(start + 1h);
    for (int entered = 0; entered < handlers; ++entered)
      if (!watchdog.enter(start) || watchdog.enter(start + 1h)) std::_Exit(1);
    watchdog.leave();
    if (watchdog.is_overdue(start) || watchdog.is_overdue(start + 1h) != (handlers > 1)) std::_Exit(2);
    watchdog.extend(start + renewal);
    std::this_thread::sleep_for(2 * consensus::lease_watchdog::grace);
    std::_Exit(0);
  };
  EXPECT_EXIT(run(2, 0s), testing::KilledBySignal(SIGKILL), "");
  EXPECT_EXIT(run(1, 0s), testing::ExitedWithCode(0), "");
  EXPECT_EXIT(run(2, 1h), testing::ExitedWithCode(0), "");
}

}  // namespace bulwark::test::banking
