// SPDX-License-Identifier: BSD-3-Clause
// Goal: transactions and outboxes keep their guarantees when any node dies after any turn, and under random
// faults.
#include "bank_cluster.hpp"

namespace bank {
namespace {

/// Returns the numbers of the committed transfers.
std::vector<int> expect_consistent_books(test_cluster& cluster, const std::string& letters) {
  expect_no_locks_or_messages(cluster);
  EXPECT_EQ(cluster.await_with_retries([&](const services& names) { return audit(names, letters); }),
            100 * std::ssize(letters));
  std::vector<int> committed;
  std::vector<std::string> ids;
  for (const char letter : letters) {
    for (const int number : look_at(cluster, {letter}).log) {
      committed.push_back(number);
      ids.push_back(std::to_string(number));
    }
  }
  EXPECT_THAT(look_at(cluster, "journal").log, testing::UnorderedElementsAreArray(committed));
  EXPECT_THAT(job_ids(cluster), testing::UnorderedElementsAreArray(ids));
  return committed;
}

void expect_truthful_answer(const call_result<int>& call, int number, const std::vector<int>& committed) {
  if (call.error && outcome_of(*call.error) == request_outcome::unknown) return;
  EXPECT_EQ(std::ranges::count(committed, number), call.value ? 1 : 0) << "transfer " << number;
}

/// The parameter is the victim: the caller, the source, the target or the arbiter. Each has its own node.
/// 5 to 8 stand for the same victims of a commit in one phase, and 9 to 12 for those across partitions.
struct transaction_kills : testing::TestWithParam<std::uint32_t> {};

TEST_P(transaction_kills, after_each_turn) {
  const bool has_partitions = GetParam() > 8;
  const auto stride = has_partitions ? sized(149u, 11u) : sized(29u, 1u);
  bool was_in_progress = true;
  for (std::size_t turns = 0; was_in_progress && !HasFailure(); turns += stride) {
    SCOPED_TRACE("killed after " + std::to_string(turns) + " turns");
    // Before the finalization, the transaction commits in two phases.
    test_cluster cluster{4,
                         bank_application(),
                         {.partitions = has_partitions ? 4u : 0u, .starts_unfinalized = GetParam() <= 4}};
    std::string source = "A", target = "A";
    int number = 1;
    while (cluster.host_of("account", source) != 2) ++source[0];
    while (cluster.host_of("account", target) != 3) ++target[0];
    while (cluster.host_of("bulwark.transactions", "transfer-" + std::to_string(number)) != 4) ++number;
    // This connects the hosts, so that the turns below belong to the transaction.
    cluster.node(1).await(audit(cluster.node(1).services(), source + target));
    const auto call = cluster.node(1).start(transfer(cluster.node(1).services(), number, source, target, 30));
    auto answered_at = cluster.elapsed();
    for (std::size_t turn = 0; turn < turns; ++turn) {
      cluster.step();
      if (call->pending()) answered_at = cluster.elapsed();
    }
    was_in_progress = cluster.elapsed() - answered_at < 10ms;
    cluster.kill((GetParam() - 1) % 4 + 1);
    cluster.wait_for_calls();
    expect_truthful_answer(*call, number, expect_consistent_books(cluster, source + target));
    EXPECT_EQ(cluster.await_with_retries(
                  [&](const services& names) { return transfer(names, number, source, target, 30); }),
              70);
  }
}

INSTANTIATE_TEST_SUITE_P(node, transaction_kills, testing::Range(1u, 13u));

std::string random_letters(std::size_t count) {
  std::string letters = "abcd";
  std::shuffle(letters.begin(), letters.end(), random_source{});
  return letters.substr(0, count);
}

using transaction_faults = with_partitions;

TEST_P(transaction_faults, money_is_conserved) {
  explore({.seeds = sized(3u, 50u)}, [] {
    skewed_cluster cluster{bank_application(), {.partitions = GetParam()}};
    std::map<int, call_handle<int>> transfers;
    std::vector<call_handle<int>> audits;
    cluster.under_faults(
        [&] {
          for (int number = 1; number <= 30; ++number) {
            const auto node = cluster.any_live_node();
            const auto keys = random_letters(2);
            transfers[number] =
                node.start(transfer(node.services(), number, {keys[0]}, {keys[1]}, 2 * number));
            audits.push_back(node.start(audit(node.services(), "abcd")));
            cluster.wait_for_calls(4);
          }
        },
        short_or_long_faults());
    const auto committed = expect_consistent_books(cluster, "abcd");
    EXPECT_FALSE(committed.empty());
    for (const auto& [number, call] : transfers) expect_truthful_answer(*call, number, committed);
    for (const auto& total : audits) EXPECT_EQ(total->value.value_or(400), 400);
  });
}

/// One model of all keys is linearizable only if the transactions are strictly serializable, without any
/// cycle.
struct list_lengths {
  using request = std::pair<std::string, std::size_t>;
  std::map<char, int> lengths;

  std::vector<int> apply(const request& operation) {
    std::vector<int> seen;
    for (const char key : operation.first) {
      if (seen.size() < operation.second) ++lengths[key];
      seen.push_back(lengths[key]);
    }
    return seen;
  }
  bool operator==(const list_lengths&) const = default;
};

TEST_P(transaction_faults, list_appends_are_strictly_serializable) {
  explore({.seeds = sized(3u, 50u)}, [] {
    skewed_cluster cluster{bank_application(), {.partitions = GetParam()}};
    history<list_lengths> calls;
    const auto start = [&](int value, const list_lengths::request& operation) {
      const auto node = cluster.any_live_node();
      calls.record(operation,
                   node.start(append_and_read(node.services(), value, operation.first, operation.second)));
    };
    cluster.under_faults(
        [&] {
          for (int value = 1; value <= 40; ++value) {
            start(value, {random_letters(1 + random_source{}() % 3), random_source{}() % 3});
            cluster.wait_for_calls(2);
          }
        },
        short_or_long_faults());
    start(0, {"abcd", 0});
    cluster.wait_for_calls();
    EXPECT_TRUE(calls.is_linearizable());
    expect_no_locks_or_messages(cluster);
  });
}

/// Works like append_and_read(). All keys share a partition, and a large result forces two phases.
later<std::vector<int>> append_in_one_group(const services& names, int value,
                                            const list_lengths::request& operation, bool in_two_phases) {
  std::vector<caf::actor> keys;
  for (const char letter : operation.first) keys.push_back(account_of(names, key_beside("a", {&letter, 1})));
  if (keys.size() == 1)
    return when_all(std::vector{ask(keys[0], 10s, append{operation.second > 0 ? value : 0})});
  const auto with_length = [](std::size_t length) {
    return [length](std::vector<int> seen) {
      seen.resize(length);
      return seen;
    };
  };
  const auto body = [=](const transaction& current) {
    std::vector<later<int>> calls;
    calls.reserve(keys.size());
    for (const auto& key : keys)
      calls.push_back(current.ask(key, append{calls.size() < operation.second ? value : 0}));
    return when_all(calls).then(with_length(in_two_phases ? 9000 : keys.size()));
  };
  return transact(names, key_beside("a", std::to_string(value)), keys, body).then(with_length(keys.size()));
}

void expect_serializable_with_both_protocols(const application& app, std::uint32_t partitions) {
  explore({.seeds = sized(2u, 30u)}, [&] {
    skewed_cluster cluster{app, {.partitions = partitions}};
    history<list_lengths> calls;
    const auto start = [&](int value, const list_lengths::request& operation) {
      const auto node = cluster.any_live_node();
      const bool in_two_phases = random_source{}() % 3 == 0;
      auto future = append_in_one_group(node.services(), value, operation, in_two_phases);
      // The other protocol races for the same name, which must still take effect once.
      if (operation.first.size() > 1 && value % 3 == 0)
        future = when_first(future, append_in_one_group(node.services(), value, operation, !in_two_phases));
      calls.record(operation, node.start(future));
    };
    cluster.under_faults(
        [&] {
          for (int value = 1; value <= 40; ++value) {
            start(value, {random_letters(1 + random_source{}() % 3), random_source{}() % 3});
            cluster.wait_for_calls(2);
          }
        },
        short_or_long_faults());
    start(0, {"abcd", 0});
    cluster.wait_for_calls();
    EXPECT_TRUE(calls.is_linearizable());
    expect_no_locks_or_messages(cluster);
  });
}

TEST_P(transaction_faults, both_commit_protocols_and_plain_messages_are_strictly_serializable) {
  expect_serializable_with_both_protocols(bank_application(), GetParam());
  expect_serializable_with_both_protocols(with_immediate_takeover(), GetParam());
}

TEST_P(transaction_faults, an_outbox_delivers_once_and_in_order) {
  explore({.seeds = sized(3u, 50u)}, [] {
    skewed_cluster cluster{bank_application(), {.partitions = GetParam()}};
    cluster.under_faults(
        [&] {
          for (int value = 1; value <= 30; ++value) {
            cluster.start(account_of(cluster.any_live_node().services(), "a"), relay{value, "b"});
            cluster.wait_for_calls(2);
          }
        },
        short_or_long_faults());
    expect_no_locks_or_messages(cluster);
    const auto sent = look_at(cluster, "a").log;
    EXPECT_EQ(look_at(cluster, "b").log, sent);
    EXPECT_EQ(job_ids(cluster).size(), sent.size());
  });
}

INSTANTIATE_TEST_SUITE_P(partitions, transaction_faults, testing::Values(0, 4));

}  // namespace
}  // namespace bank
