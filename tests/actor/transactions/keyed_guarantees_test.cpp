// SPDX-License-Identifier: BSD-3-Clause
// Goal: what docs/keyed.md guarantees holds with and without partitions, with a wrong clock, and through long
// isolations.
#include "bank_cluster.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/key_scan.hpp"

namespace bank {
namespace {

/// Sees all nodes at once, as no real program could.
struct key_observer {
  std::map<std::string, std::uint64_t> tokens{};
  std::vector<std::string> faults{};
  std::vector<duration> reminders{};
  std::function<duration()> now{};
};

caf::behavior observed(keyed_actor<account>* self, key_observer* observer) {
  const auto check_token = [=] {
    auto& newest = observer->tokens[self->key()];
    if (self->token() < newest) observer->faults.push_back(self->key() + " ran under an old token");
    newest = std::max(newest, self->token());
  };
  return handlers(
      self,
      [=](const append& request) {
        check_token();
        const auto seen = self->kept().log.size();
        return wait_for(3ms).then([=] {
          if (self->kept().log.size() != seen) observer->faults.emplace_back("two messages overlapped");
          self->kept().log.push_back(request.value);
          return static_cast<int>(seen + 1);
        });
      },
      [=](const change& request) -> later<int> {
        self->kept().balance += request.cents;
        if (request.cents == -1) throw std::runtime_error{"thrown"};
        if (request.cents == -2) return caf::make_error(caf::sec::invalid_argument, std::string{"returned"});
        if (request.cents == -3) return wait_for(1h).then([] { return 0; });
        if (request.cents == -4) self->kept().log.resize(70'000);
        if (request.cents == -5) self->erase();
        if (request.cents == -6)
          return wait_for(700ms).then([] { return wait_for(1ms); }).then([=] {
            return self->kept().balance;
          });
        return self->kept().balance;
      },
      [=](const approval& delay) {
        if (delay.value < 0) return self->remind("due", std::chrono::hours::max());
        self->remind("due", std::chrono::milliseconds{delay.value});
      },
      [=](const reminder&) {
        check_token();
        observer->reminders.push_back(observer->now());
        ++self->kept().balance;
      },
      [=](look) { return self->kept(); });
}

application observed_application(key_observer& observer) {
  const auto kind = [&observer](const services&) {
    return keyed_kind_of("account", {.turn_limit = 2s}, observed, &observer);
  };
  return {.name = "keys",
          .parts = {consensus::keyed_part("account", kind),
                    durable_jobs({worker_for<receipt>([](const receipt&) {})})}};
}

struct keyed_guarantees : with_partitions {
  key_observer observer{.now = [this] { return cluster.elapsed(); }};
  skewed_cluster cluster{observed_application(observer), {.partitions = GetParam()}};
  const test_node node = cluster.node(1);
  const caf::actor key = account_of(node.services(), "a");
};

TEST_P(keyed_guarantees, only_an_error_that_is_returned_keeps_its_changes) {
  EXPECT_THAT(error_of(cluster, ask(key, 9s, change{-1})), HasSubstr("thrown"));
  EXPECT_THAT(error_of(cluster, ask(key, 9s, change{-2})), HasSubstr("returned"));
  EXPECT_THAT(error_of(cluster, ask(key, 9s, change{-3})), HasSubstr("hung"));
  EXPECT_THAT(error_of(cluster, ask(key, 9s, change{-4})), testing::StartsWith("refused"));
  EXPECT_EQ(look_at(cluster, "a").balance, 98);
}

TEST_P(keyed_guarantees, an_idempotency_key_outlives_its_actor_and_is_bound_to_a_type) {
  EXPECT_EQ(node.await(ask_once(key, 9s, "once", change{5})), 105);
  cluster.call(key, change{-5});
  EXPECT_THAT(node.await(scan_keys<account>(node.services(), "account")).entries, IsEmpty());
  EXPECT_EQ(node.await(ask_once(key, 9s, "once", change{7})), 105);
  EXPECT_THAT(error_of(cluster, ask_once(key, 9s, "once", append{})), testing::StartsWith("refused"));
  EXPECT_EQ(node.await(ask_once(account_of(node.services(), "b"), 9s, "once", change{7})), 107);
  for (int repeat = 0; repeat < 2; ++repeat)
    EXPECT_FALSE(node.try_await(ask_once(key, 9s, "error", change{-2})));
  EXPECT_EQ(look_at(cluster, "a").balance, 98);
}

TEST_P(keyed_guarantees, a_request_with_an_idempotency_key_runs_to_its_end_after_its_callers_timeout) {
  EXPECT_EQ(look_at(cluster, "a").balance, 100);
  EXPECT_FALSE(node.try_await(ask_once(key, 100ms, "once", change{-6})));
  EXPECT_EQ(node.await(ask_once(key, 9s, "once", change{-6})), 94);
  // Without an idempotency key, nobody could ever get the reply, so the hour of waiting is cut short.
  EXPECT_FALSE(node.try_await(ask(key, 100ms, change{-3})));
  EXPECT_EQ(node.await(ask(key, 1s, look{})).balance, 91);
}

TEST_P(keyed_guarantees, a_request_with_an_idempotency_key_runs_to_its_end_after_its_callers_node_died) {
  const auto request = [](const services& names) {
    return ask_once(account_of(names, "a"), 9s, "once", change{-6});
  };
  EXPECT_EQ(look_at(cluster, "a").balance, 100);
  const auto caller = cluster.host_of("account", "a") % 3 + 1;
  const auto first = cluster.node(caller).start(request(cluster.node(caller).services()));
  cluster.advance(50ms);
  ASSERT_TRUE(first->pending());
  cluster.kill(caller);
  EXPECT_EQ(cluster.await_with_retries(request), 94);
}

TEST_P(keyed_guarantees, messages_of_one_sender_stay_in_order) {
  std::vector<later<int>> appends;
  for (int value = 1; value <= 30; ++value) appends.push_back(ask(key, 9s, append{value}));
  EXPECT_TRUE(std::ranges::is_sorted(node.await(when_all(appends))));
}

TEST_P(keyed_guarantees, a_reminder_comes_once_and_on_time_although_its_host_is_isolated) {
  cluster.call(key, approval{300});
  auto due = cluster.elapsed() + 300ms;
  cluster.advance(1s);
  ASSERT_EQ(observer.reminders.size(), 1U);
  EXPECT_LT(std::chrono::abs(observer.reminders[0] - due), 50ms);
  cluster.call(key, approval{8000});
  due = cluster.elapsed() + 8s;
  cluster.partition({cluster.host_of("account", "a")});
  cluster.advance(30s);
  cluster.recover();
  ASSERT_EQ(observer.reminders.size(), 2U);
  EXPECT_GT(observer.reminders[1], due - 50ms);
  EXPECT_EQ(look_at(cluster, "a").balance, 102);
}

TEST_P(keyed_guarantees, the_longest_delays_of_reminders_and_jobs_do_not_end_at_once) {
  using namespace std::chrono;
  // The compiler must not see the values, because it may do anything with an overflow.
  std::vector never{sys_seconds{sys_days{year{9999} / 12 / 31}}};
  std::vector longest{hours::max()};
  const job_queue queue{node.services()};
  cluster.call(key, approval{-1});
  node.await(when_all(queue.submit("at", receipt{}, {.at = saturating_time{never[0]}}),
                      queue.submit("after", receipt{}, {.after = saturating_duration{longest[0]}})));
  node.await(queue.submit("every", receipt{}, {.every = saturating_duration{longest[0]}}));
  const auto result = node.start(queue.result<receipt>("at", longest[0]));
  cluster.advance(3s);
  EXPECT_THAT(observer.reminders, IsEmpty());
  EXPECT_TRUE(result->pending());
  for (const auto* id : {"at", "after", "every"})
    EXPECT_GT(node.await(queue.find(id)).due_ms, 9'000'000'000'000) << id;
}

TEST_P(keyed_guarantees, a_scan_lists_each_key_once_through_a_failover) {
  std::vector<later<int>> writes;
  for (int number = 100; number < 160; ++number)
    writes.push_back(ask(account_of(node.services(), std::to_string(number)), 9s, change{1}));
  node.await(when_all(writes));
  std::vector<std::string> keys;
  scan_options options{.limit = 7};
  do {
    const auto page = cluster.await_with_retries(
        [&](const services& names) { return scan_keys<account>(names, "account", options); });
    for (const auto& entry : page.entries) keys.push_back(entry.key);
    if (std::exchange(options.after, page.next).empty()) cluster.kill(cluster.leader());
  } while (!options.after.empty());
  EXPECT_EQ(keys.size(), 60U);
  EXPECT_EQ(std::ranges::adjacent_find(keys, std::greater_equal{}), keys.end());
}

INSTANTIATE_TEST_SUITE_P(partitions, keyed_guarantees, testing::Values(0, 4));

using keyed_faults = with_partitions;

TEST_P(keyed_faults, plain_messages_are_applied_at_most_once_and_idempotent_ones_exactly_once) {
  explore({.seeds = sized(3u, 50u)}, [] {
    key_observer observer;
    skewed_cluster cluster{observed_application(observer), {.partitions = GetParam()}};
    std::map<int, call_handle<int>> plain;
    cluster.under_faults(
        [&] {
          for (int value = 1; value <= 20; ++value) {
            plain[100 + value] =
                cluster.start(account_of(cluster.any_live_node().services(), "a"), append{100 + value});
            cluster.await_with_retries([&](const services& names) {
              return ask_once(account_of(names, "a"), 10s, std::to_string(value), append{value});
            });
          }
        },
        short_or_long_faults());
    const auto log = look_at(cluster, "a").log;
    for (int value = 1; value <= 20; ++value) EXPECT_EQ(std::ranges::count(log, value), 1) << value;
    for (const auto& [value, call] : plain) {
      const bool is_unknown = call->error && outcome_of(*call->error) == request_outcome::unknown;
      EXPECT_LE(std::ranges::count(log, value), call->value || is_unknown ? 1 : 0) << value;
      if (call->value) {
        EXPECT_EQ(log.at(*call->value - 1), value);
      }
    }
    EXPECT_THAT(observer.faults, IsEmpty());
  });
}

INSTANTIATE_TEST_SUITE_P(partitions, keyed_faults, testing::Values(0, 4));

/// A new table is like one that was dropped, or lost in a rescue backup.
TEST(fencing_tokens, of_a_new_table_are_above_those_of_an_earlier_one) {
  key_observer observer;
  test_cluster_options options;
  for (const int restarts : {3, 0}) {
    test_cluster cluster{3, observed_application(observer), options};
    for (int restart = 0; restart < restarts; ++restart) cluster.restart(cluster.host_of("account", "a"));
    cluster.await_with_retries(
        [](const services& names) { return ask(account_of(names, "a"), 9s, append{1}); });
    options.start_time += cluster.elapsed();
  }
  EXPECT_THAT(observer.faults, IsEmpty());
}

}  // namespace
}  // namespace bank
