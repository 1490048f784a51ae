// SPDX-License-Identifier: BSD-3-Clause
// Goal: through faults and upgrades, each workflow finishes or is fully compensated, and no journaled step
// runs again.
#include "bank_cluster.hpp"

namespace bank {
namespace {

class order_book {
 public:
  [[nodiscard]] application release(int number) {
    const effect_log record = [this](int placed, const std::string& step, std::uint64_t payment) {
      last_effects_[placed][step] = payment;
    };
    return workflow_application(
        [=](workflow& flow, const order& placed) { return process_order(flow, placed, record, number); });
  }

  void place(test_cluster& cluster, int count) {
    cluster.await_with_retries([&](const services& names) {
      std::vector<later<bool>> starts;
      for (int number = count_ + 1; number <= count_ + count; ++number)
        starts.push_back(workflow_client{names}.start(std::to_string(number), order{number}));
      return when_all(starts);
    });
    count_ += count;
  }

  void expect_all_settled(test_cluster& cluster) {
    std::map<std::string, int> sold;
    for (int number = 1; number <= count_; ++number) {
      const bool succeeds = number % 4 != 0;
      const auto record = cluster.await_with_retries(
          [&](const services& names) { return workflow_client{names}.status(std::to_string(number), 55s); });
      ASSERT_STREQ(to_string(record.state), succeeds ? "completed" : "failed")
          << number << record.problem << record.pause_reason;
      // The journaled payment must come from the last execution of its step.
      const auto payment = last_effects_[number]["charge"];
      ASSERT_THAT(last_effects_[number],
                  ElementsAre(testing::_, testing::Pair(succeeds ? "ship" : "refund", payment)))
          << number;
      sold[std::to_string(number % 50)] += succeeds ? 1 : 0;
    }
    for (const auto& [shelf, pieces] : sold) {
      EXPECT_EQ(look_at(cluster, "stock" + shelf).balance, 100 - pieces);
      EXPECT_EQ(look_at(cluster, "sold" + shelf).balance, 100 + pieces);
    }
    expect_no_locks_or_messages(cluster);
  }

 private:
  int count_ = 0;
  std::map<int, std::map<std::string, std::uint64_t>> last_effects_;
};

using workflow_faults = with_partitions;

TEST_P(workflow_faults, random_faults_and_a_rolling_upgrade) {
  explore({.seeds = sized(2u, 80u)}, [] {
    order_book orders;
    skewed_cluster cluster{orders.release(1), {.partitions = GetParam()}};
    cluster.under_faults(
        [&] {
          for (int batch = 0; batch < 19; ++batch) {
            orders.place(cluster, 2);
            cluster.advance(10ms);
          }
        },
        short_or_long_faults());
    for (const auto node : cluster.nodes()) {
      orders.place(cluster, 4);
      cluster.upgrade(node, orders.release(2));
      cluster.wait_until_stable();
    }
    orders.expect_all_settled(cluster);
  });
}

TEST_P(workflow_faults, a_node_dies_or_freezes_after_any_turn) {
  for (std::size_t turns = 0; turns < 4000 && !HasFailure(); turns += sized(801u, 31u)) {
    SCOPED_TRACE("after " + std::to_string(turns) + " turns");
    order_book orders;
    skewed_cluster cluster{orders.release(1), {.partitions = GetParam()}};
    orders.place(cluster, 4);
    cluster.step(turns);
    const auto victim = static_cast<std::uint32_t>(1 + turns % 3);
    if (turns % 2 == 0) {
      cluster.kill(victim);
    } else {
      cluster.pause(victim);
      cluster.advance(8s);
      cluster.recover();
    }
    orders.expect_all_settled(cluster);
  }
}

INSTANTIATE_TEST_SUITE_P(partitions, workflow_faults, testing::Values(0, 4));

}  // namespace
}  // namespace bank
