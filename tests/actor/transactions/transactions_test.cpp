// SPDX-License-Identifier: BSD-3-Clause
// Goal: the rules of transactions and outboxes, one at a time.
#include "bank_cluster.hpp"
#include "bulwark/consensus/key_control.hpp"
#include "bulwark/consensus/key_scan.hpp"

namespace bank {
namespace {

using consensus::key_control::lock_request;
using consensus::key_control::lock_step;

struct transaction_rules : with_partitions {
  skewed_cluster cluster{bank_application({.retention = 20s}), {.partitions = GetParam()}};
  const test_node node = cluster.node(1);
  const services names = node.services();
  const caf::actor first = account_of(names, "a");
  const caf::actor second = account_of(names, "b");
  const consensus::keys::attempt_id attempt{"by hand", 1, 7};

  /// Acts as a caller that takes 10 cents from the key.
  void hold(const caf::actor& key) {
    cluster.call(key, lock_request{lock_step::acquire, attempt, 2000});
    cluster.call<int>(key, lock_request{lock_step::call, attempt, 0, 0, caf::make_message(change{-10})});
  }
  void prepare(const caf::actor& key) {
    hold(key);
    ASSERT_TRUE(cluster.call<bool>(key, lock_request{lock_step::prepare, attempt, 0, 1}));
  }

  void crash_host_of(const std::string& key) {
    const auto partition =
        GetParam() == 0 ? "" : "-p" + std::to_string(consensus::keys::shard_of(key) % GetParam());
    cluster.crash("n" + std::to_string(cluster.host_of("account", key)) + "/app/keyed-account/host" +
                  partition);
  }
};

TEST_P(transaction_rules, a_node_that_stops_between_two_attempts_reports_no_rejection) {
  const auto fail_and_stop = [this](const transaction&) -> later<int> {
    names.close();
    return caf::make_error(service_error::not_handled);
  };
  const auto result = node.try_await(transact(names, "stopped", {first}, fail_and_stop));
  ASSERT_FALSE(result);
  EXPECT_EQ(outcome_of(result.error()), request_outcome::not_done);
  cluster.kill(1);
}

TEST_P(transaction_rules, a_stopped_node_refuses_requests_to_its_keys_as_not_done) {
  names.close();
  const auto result = node.try_await(ask(account_of(names, "a"), 1s, change{-10}));
  ASSERT_FALSE(result);
  EXPECT_EQ(outcome_of(result.error()), request_outcome::not_done);
  EXPECT_THROW(static_cast<void>(names.keyed("unknown")), std::invalid_argument);
  cluster.kill(1);
}

TEST_P(transaction_rules, a_name_takes_effect_once_until_it_expires) {
  EXPECT_EQ(node.await(transfer(names, 1, "a", "b", 30)), 70);
  cluster.advance(15s);
  EXPECT_EQ(cluster.node(2).await(transfer(cluster.node(2).services(), 1, "a", "b", 30)), 70);
  EXPECT_THAT(error_of(cluster, transfer(names, 1, "a", "c", 30)), HasSubstr("already used"));
  EXPECT_EQ(look_at(cluster, "b").balance, 130);
  EXPECT_THAT(look_at(cluster, "journal").log, ElementsAre(1));
  EXPECT_THAT(job_ids(cluster), ElementsAre("1"));
  cluster.advance(15s);
  EXPECT_EQ(node.await(transfer(names, 1, "a", "b", 30)), 40);
}

TEST_P(transaction_rules, a_rejection_undoes_everything_and_is_final) {
  EXPECT_THAT(error_of(cluster, transfer(names, 1, "a", "b", 130)),
              testing::ContainsRegex("refused: .*overdrawn"));
  EXPECT_EQ(look_at(cluster, "b").balance, 100);
  EXPECT_EQ(cluster.call(first, change{100}), 200);
  EXPECT_THAT(error_of(cluster, transfer(names, 1, "a", "b", 130)), HasSubstr("overdrawn"));
  expect_no_locks_or_messages(cluster);
  EXPECT_THAT(look_at(cluster, "journal").log, IsEmpty());
  EXPECT_THAT(job_ids(cluster), IsEmpty());
}

TEST_P(transaction_rules, opposite_transfers_do_not_deadlock) {
  std::vector<later<int>> transfers;
  for (int number = 1; number <= 20; ++number) {
    transfers.push_back(transfer(names, number, "a", "b", 2));
    transfers.push_back(transfer(names, 100 + number, "b", "a", 1));
  }
  const auto started = cluster.elapsed();
  node.await(when_all(transfers));
  EXPECT_LT(cluster.elapsed() - started, 1s);
  EXPECT_EQ(look_at(cluster, "a").balance, 80);
}

TEST_P(transaction_rules, mistakes_are_named_and_change_nothing) {
  using body = std::function<later<int>(const transaction&)>;
  int count = 0;
  const auto error_with = [&](const std::vector<caf::actor>& keys, const body& function) {
    return error_of(cluster, transact(names, std::to_string(++count), keys, function));
  };
  const body deposit = [&](const transaction& current) { return current.ask(first, change{1}); };
  EXPECT_THAT(error_with({second}, deposit), HasSubstr("account/a is not one of the transaction's keys"));
  EXPECT_THAT(error_with({names.local("other")}, deposit), HasSubstr("not a key"));
  EXPECT_THAT(error_with(accounts_of(names, "abcdefghijklmnopqrstuvwxyz0123456"), deposit),
              HasSubstr("33 keys"));
  EXPECT_THAT(error_of(cluster, transact(names, "", {first}, deposit)), HasSubstr("name has 0 bytes"));
  EXPECT_THAT(error_of(cluster, transact_read_only(names, {first}, deposit)), HasSubstr("must not change"));
  EXPECT_THAT(error_with({first}, [](const transaction&) -> later<int> { throw std::runtime_error{"oops"}; }),
              HasSubstr("oops"));
  EXPECT_THAT(error_with({first},
                         [&](const transaction& current) {
                           return current.ask(first, relay{-1, "b"}).then([] { return 0; });
                         }),
              HasSubstr("negative"));
  const body ignore_failure = [&](const transaction& current) {
    return deposit(current).then([=, this](int) {
      return current.ask(second, change{-500}).otherwise([](const caf::error&) { return 0; });
    });
  };
  EXPECT_THAT(error_with({first, second}, ignore_failure), HasSubstr("overdrawn"));
  const auto large = [&](const transaction& current) {
    return deposit(current).then([](int) { return std::string(200'000, 'x'); });
  };
  EXPECT_THAT(error_of(cluster, transact(names, "large", {first}, large)),
              HasSubstr("expected at most 131072"));
  EXPECT_EQ(node.await(audit(names, "ab")), 200);
}

TEST_P(transaction_rules, a_dead_caller_blocks_nobody) {
  hold(first);
  prepare(second);
  EXPECT_EQ(ask_admin(cluster, "transaction")["in_doubt"][0]["transaction"], "by hand");
  const auto started = cluster.elapsed();
  EXPECT_EQ(cluster.call(first, change{}), 100);
  EXPECT_EQ(cluster.call(second, change{}), 100);
  EXPECT_LT(cluster.elapsed() - started, 2500ms);
}

TEST_P(transaction_rules, messages_and_reminders_wait_for_the_decision) {
  cluster.call(first, add_interest_soon{});
  hold(first);
  const auto deposit = cluster.start(first, change{1000});
  cluster.advance(900ms);
  cluster.call<bool>(first, lock_request{lock_step::prepare, attempt, 0, 1});
  cluster.advance(900ms);
  EXPECT_TRUE(deposit->pending());
  cluster.call(first, lock_request{lock_step::commit, attempt});
  cluster.advance(1s);
  EXPECT_EQ(cluster.call(first, change{}), 1091);
}

TEST_P(transaction_rules, a_reminder_at_the_front_of_the_queue_waits_for_the_decision) {
  cluster.call(first, add_interest_soon{});
  hold(first);
  cluster.advance(900ms);
  EXPECT_EQ(
      cluster.call<int>(first, lock_request{lock_step::call, attempt, 0, 0, caf::make_message(change{})}),
      90);
  cluster.call(first, lock_request{lock_step::abort, attempt});
  cluster.advance(1s);
  EXPECT_EQ(cluster.call(first, change{}), 101);
}

TEST_P(transaction_rules, a_prepared_key_never_gives_up_by_itself) {
  // No arbiter can answer for a token from the future.
  const consensus::keys::attempt_id undecided{"by hand", ~std::uint64_t{0}, 7};
  cluster.call(first, lock_request{lock_step::acquire, undecided, 2000});
  cluster.call<int>(first, lock_request{lock_step::call, undecided, 0, 0, caf::make_message(change{-10})});
  cluster.call<bool>(first, lock_request{lock_step::prepare, undecided, 0, 1});
  crash_host_of("a");
  cluster.advance(1s);
  EXPECT_FALSE(node.try_await(ask(first, 20s, change{})));
  cluster.call(first, lock_request{lock_step::commit, undecided});
  EXPECT_EQ(cluster.call(first, change{}), 90);
}

TEST_P(transaction_rules, a_key_confirms_a_commit_only_after_saving_it) {
  const auto host = cluster.host_of("account", "a");
  const auto key = account_of(cluster.node(host).services(), "a");
  prepare(key);
  cluster.partition({host});
  EXPECT_FALSE(cluster.node(host).try_await(ask(key, 1s, lock_request{lock_step::commit, attempt})));
}

TEST_P(transaction_rules, losing_a_key_that_was_only_read_repeats_the_attempt) {
  const auto copy_slowly = [&](const transaction& current) {
    return current.ask(first, change{}).then([=, this](int seen) {
      return wait_for(8s).then([=, this] { return current.ask(second, change{seen}); });
    });
  };
  ASSERT_NE(cluster.host_of("account", "a"), cluster.host_of("account", "b"));
  const auto copied = node.start(
      transact(names, "copy", {first, second}, copy_slowly, {.attempt_timeout = 10s, .timeout = 30s}));
  cluster.advance(100ms);
  crash_host_of("a");
  cluster.advance(5s);
  EXPECT_EQ(cluster.call(first, change{5}), 105);
  cluster.wait_for_calls();
  EXPECT_EQ(copied->value, 205);
}

TEST_P(transaction_rules, an_outbox_is_sent_only_with_a_saved_change) {
  EXPECT_FALSE(cluster.try_call(first, relay{-1, "b"}));
  const auto relay_and_change = [&](int value, int cents) {
    return transact(names, std::to_string(value), {first}, [=, this](const transaction& current) {
      return current.ask(first, relay{value, "b"}).then([=, this] {
        return current.ask(first, change{cents});
      });
    });
  };
  cluster.call(first, relay{1, "b"});
  EXPECT_FALSE(node.try_await(relay_and_change(2, -500)));
  node.await(relay_and_change(3, 5));
  cluster.call(first, relay{4, "a"});
  expect_no_locks_or_messages(cluster);
  EXPECT_THAT(look_at(cluster, "a").log, ElementsAre(1, 3, 4, 4));
  EXPECT_THAT(look_at(cluster, "b").log, ElementsAre(1, 3));
  EXPECT_THAT(job_ids(cluster), ElementsAre("1", "3", "4"));
}

TEST_P(transaction_rules, a_scan_shows_every_transaction_that_was_acknowledged) {
  cluster.slow_disk(3, 30ms);
  cluster.set_network({.delay = 2ms});
  for (int number = 1; number <= 12; ++number) {
    const auto prefix = std::to_string(100 + number);
    const auto create_and_list = transfer(names, number, prefix + "a", prefix + "b", 5).then([&](int) {
      return scan_keys<account>(names, "account", {.prefix = prefix});
    });
    EXPECT_EQ(node.await(create_and_list).entries.size(), 2U) << number;
  }
}

TEST_P(transaction_rules, a_scan_waits_only_for_the_keys_of_its_page_and_says_why_it_fails) {
  const consensus::keys::attempt_id undecided{"by hand", ~std::uint64_t{0}, 7};
  node.await(when_all(ask(first, 1s, change{1}), ask(account_of(names, "aa"), 1s, change{1})));
  cluster.call(second, lock_request{lock_step::acquire, undecided, 2000});
  cluster.call<int>(second, lock_request{lock_step::call, undecided, 0, 0, caf::make_message(change{-10})});
  cluster.call<bool>(second, lock_request{lock_step::prepare, undecided, 0, 1});
  EXPECT_EQ(node.await(scan_keys<account>(names, "account", {.limit = 1})).entries.size(), 1U);
  EXPECT_THAT(error_of(cluster, scan_keys<account>(names, "account")),
              testing::ContainsRegex("not_done: .*waits for the decision of a transaction"));
  const auto scan = node.start(scan_keys<account>(names, "account"));
  cluster.advance(1s);
  cluster.call(second, lock_request{lock_step::commit, undecided});
  cluster.wait_for_calls();
  EXPECT_EQ(scan->value.value().entries.at(2).state.balance, 90);
}

TEST_P(transaction_rules, large_transactions_that_overlap_do_not_deadlock) {
  std::vector<later<std::vector<int>>> appends;
  std::string letters = "abcdefghijklmnop";
  for (int value = 1; value <= 12; ++value) {
    std::shuffle(letters.begin(), letters.end(), random_source{});
    appends.push_back(append_and_read(names, value, letters.substr(0, 9), 9));
  }
  const auto started = cluster.elapsed();
  node.await(when_all(appends));
  EXPECT_LT(cluster.elapsed() - started, 1s);
}

TEST_P(transaction_rules, a_handler_that_asks_another_key_of_its_transaction_times_out) {
  const auto body = [&](const transaction& current) {
    return current.ask(first, change{1}).then([&](int) { return ask(second, 30s, change{}); });
  };
  EXPECT_THAT(error_of(cluster, transact(names, "inside", {first, second}, body, {.timeout = 3s})),
              testing::StartsWith("not_done"));
  EXPECT_EQ(look_at(cluster, "a").balance, 100);
}

TEST(transaction_setup, they_stay_off_until_every_node_has_them) {
  auto without = bank_application();
  without.parts.erase(without.parts.begin() + 1);
  test_cluster cluster{3, without};
  EXPECT_THAT(error_of(cluster, transfer(cluster.node(1).services(), 1, "a", "b", 1)),
              HasSubstr("add transactions()"));
  cluster.upgrade(1, bank_application());
  cluster.wait_until_stable();
  EXPECT_THAT(error_of(cluster, transfer(cluster.node(1).services(), 1, "a", "b", 1)),
              testing::ContainsRegex("not_done: .*until every node"));
  cluster.rolling_upgrade(bank_application());
  EXPECT_EQ(cluster.node(1).await(transfer(cluster.node(1).services(), 1, "a", "b", 1)), 99);
}

TEST(transaction_setup, a_decision_reaches_a_host_that_is_full_of_waiting_requests) {
  test_cluster cluster{1, {.parts = {keyed_service("account", banking, {.waiting_max = 3}), transactions()}}};
  const auto key = account_of(cluster.node(1).services(), "a");
  const auto slow = [key](const transaction& current) {
    return wait_for(1s).then([=] { return current.ask(key, change{1}); });
  };
  const auto call =
      cluster.node(1).start(transact(cluster.node(1).services(), "slow", {key}, slow, {.timeout = 1500ms}));
  cluster.advance(500ms);
  for (int count = 0; count < 5; ++count) cluster.start(key, change{});
  cluster.wait_for_calls();
  EXPECT_EQ(call->value, 101);
}

TEST(transaction_setup, a_full_table_refuses_new_names_until_old_ones_expire) {
  test_cluster cluster{1, bank_application({.retention = 30s, .bytes_max = 4000})};
  const auto& names = cluster.node(1).services();
  int committed = 0;
  while (committed < 50 && cluster.node(1).try_await(transfer(names, committed + 1, "a", "b", 1)))
    ++committed;
  EXPECT_THAT(error_of(cluster, transfer(names, 99, "a", "b", 1)),
              HasSubstr("transaction_storage_options::bytes_max"));
  cluster.advance(30s);
  EXPECT_EQ(cluster.node(1).await(transfer(names, 99, "a", "b", 1)), 99 - committed);
}

INSTANTIATE_TEST_SUITE_P(partitions, transaction_rules, testing::Values(0, 4));

}  // namespace
}  // namespace bank
