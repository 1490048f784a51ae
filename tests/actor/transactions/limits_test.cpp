// SPDX-License-Identifier: BSD-3-Clause
// Goal: each limit of the manual works at that limit, with default options and 1 ms between the nodes.
#include <numeric>

#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/key_scan.hpp"
#include "bulwark/parts/schedules.hpp"
#include "workflow_fixture.hpp"

namespace bank {
namespace {

struct documented_limits : workflow_fixture {
  documented_limits() { cluster.set_network({.delay = 1ms}); }

  const services names = node.services();

  [[nodiscard]] std::vector<caf::actor> numbered_keys(int count) const {
    std::vector<caf::actor> keys;
    keys.reserve(count);
    for (int number = 0; number < count; ++number) keys.push_back(account_of(names, std::to_string(number)));
    return keys;
  }
};

auto change_all(const std::vector<caf::actor>& keys, int cents) {
  return [keys, cents](const transaction& current) {
    std::vector<later<int>> calls;
    calls.reserve(keys.size());
    for (const auto& key : keys) calls.push_back(current.ask(key, change{cents}));
    return when_all(calls).then([](const std::vector<int>& balances) {
      return std::accumulate(balances.begin(), balances.end(), 0);
    });
  };
}

/// Leaves room for the names of the fields.
std::string text_of_size(std::size_t bytes) { return std::string(bytes - 64, 'x'); }

TEST_P(documented_limits, of_transactions) {
  const auto written = numbered_keys(32), read = numbered_keys(1024);
  EXPECT_EQ(node.await(transact(names, std::string(255, 'n'), written, change_all(written, 1))), 3232);
  EXPECT_EQ(node.await(transact_read_only(names, read, change_all(read, 0))), 102'432);
  std::vector<later<int>> traffic{transact_read_only(names, read, change_all(read, 0))};
  for (int number = 0; number < 40; ++number)
    traffic.push_back(
        transfer(names, number + 1, std::to_string(25 * number), std::to_string(1023 - number), 1));
  EXPECT_EQ(node.await(when_all(traffic)).front(), 102'432);
  const auto large = [](const transaction&) { return text_of_size(128 << 10); };
  EXPECT_EQ(node.await(transact(names, "large", written, large)), text_of_size(128 << 10));
  const auto chatty = [&](const transaction& current) {
    for (int value = 1; value <= 380; ++value) current.send(account_of(names, "inbox"), append{value});
  };
  node.await(transact(names, "chatty", written, chatty));
  expect_no_locks_or_messages(cluster);
  EXPECT_EQ(look_at(cluster, "inbox").log.size(), 380U);
  const auto slow = [&](const transaction& current) {
    return wait_for(1900ms).then([=] { return change_all(written, 0)(current); });
  };
  EXPECT_EQ(node.await(transact(names, "slow", written, slow)), 3230) << "two of these keys have paid";
}

TEST_P(documented_limits, of_keys) {
  const auto key = account_of(names, std::string(255, 'k'));
  EXPECT_EQ(node.await(ask_once(key, 10s, std::string(255, 'i'), change{1})), 101);
  std::vector<later<int>> writes;
  for (const auto& other : numbered_keys(1000)) writes.push_back(ask(other, 10s, change{1}).retry());
  node.await(when_all(writes));
  EXPECT_EQ(node.await(scan_keys<account>(names, "account", {.limit = 1000})).entries.size(), 1000U);
  EXPECT_EQ(node.await(when_all(std::vector(1024, ask(key, 10s, change{1})))).back(), 1125);
}

TEST_P(documented_limits, of_the_values_of_workflows) {
  const std::string id(200, 'i');
  code = [&](workflow& flow, const order& input) {
    if (input.number == 0) return 1;
    const auto children = flow.parallel(std::vector(64, child_task(order{0})));
    const auto text = flow.step(std::string(200, 's'), [] { return text_of_size(32 << 10); });
    const auto texts =
        flow.parallel(std::vector(64, step_task("part", [] { return text_of_size(1 << 10); })));
    flow.call(flow.keyed("account")[std::string(255, 'k')], change{1});
    flow.sleep(1s);
    return static_cast<int>(texts.size() + children.size() + flow.wait_for<account>().log.size());
  };
  start(1, id);
  for (int count = 0; count < 2; ++count) node.await(client.signal(id, account{0, std::vector(8100, 1)}));
  EXPECT_EQ(result(id), 8228);
}

TEST_P(documented_limits, of_the_journal_the_compensations_and_the_stack) {
  int undone = 0;
  const int compensations = sized(100, 1000);
  code = [&](workflow& flow, const order&) -> int {
    std::array<volatile char, 900 << 10> large{};
    for (int number = 0; number < 1000; ++number) {
      large.at(number) = static_cast<char>(flow.step("step", [&] { return number; }));
      if (number < compensations) flow.on_failure([&] { flow.step("undo", [&] { ++undone; }); });
    }
    throw workflow_failed{"at the end"};
  };
  start();
  cluster.advance(10s);
  EXPECT_EQ(status(55s).problem, "at the end");
  EXPECT_EQ(undone, compensations);
}

INSTANTIATE_TEST_SUITE_P(partitions, documented_limits, testing::Values(0, 4));

using schedule_limits = with_partitions;

TEST_P(schedule_limits, the_most_schedules_with_the_longest_names_fire_together) {
  std::vector<schedule> declared;
  declared.reserve(256);
  for (int number = 100; number < 356; ++number)
    declared.push_back(
        {std::string(97, 's') + std::to_string(number), "12 0 * * * *", "UTC", scheduled_job(receipt{})});
  auto app = bank_application();
  app.parts.push_back(schedules(declared));
  skewed_cluster cluster{app, {.partitions = GetParam()}};
  cluster.set_network({.delay = 1ms});
  cluster.advance(14s - cluster.elapsed());
  EXPECT_EQ(job_ids(cluster).size(), 256U);
  EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"].size(), 256U);
}

INSTANTIATE_TEST_SUITE_P(partitions, schedule_limits, testing::Values(0, 4));

}  // namespace
}  // namespace bank
