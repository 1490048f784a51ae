// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>

#include "bank_app.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/testkit/explore.hpp"
#include "bulwark/testkit/test_cluster.hpp"
#include "partitions/partition_directory.hpp"
#include "tier.hpp"

namespace bank {

using namespace bulwark::testkit;
using consensus::partitions::partition_directory;

/// A state in the root group. It keeps the highest value, so a request may be repeated.
struct high_score {
  using commands = consensus::message_list<append>;
  using queries = consensus::message_list<>;
  int apply(const append& request) { return value = std::max(value, request.value); }

  int value = 0;
};
BULWARK_FIELDS(high_score)

inline application partitioned_bank() {
  auto app = bank_application();
  app.states.push_back(consensus::replicate<high_score>("score"));
  return app;
}

inline std::shared_ptr<partition_directory> directory_on(const test_node& node) {
  return partition_directory::of(node.services());
}

inline std::string key_in_shard(std::uint32_t shard) {
  for (int number = 0;; ++number)
    if (auto key = 'k' + std::to_string(number); consensus::keys::shard_of(key) == shard) return key;
}

inline test_cluster::node_list nodes_of(test_cluster& cluster, std::uint32_t partition) {
  test_cluster::node_list nodes;
  const auto layout = directory_on(cluster.any_live_node())->layout();
  for (const auto& replica : layout->map.partitions.at(partition).replicas)
    nodes.push_back(number(replica.node));
  return nodes;
}

inline account state_of(test_cluster& cluster, const std::string& key) {
  return cluster.await_with_retries(
      [&](const services& names) { return ask(account_of(names, key), 10s, look{}); });
}

/// Runs two clients on one node, which must stay up. One transfers money. The other increments four counters
/// and then the root's score, strictly in turn.
class checked_load {
 public:
  static constexpr int counters = 4;
  static constexpr const char* accounts = "abcdef";

  /// Without `retries`, every failed request fails the test.
  checked_load(test_cluster& cluster, std::uint32_t node, bool retries) : cluster_{cluster} {
    const retry_options policy{.tries = retries ? 1000U : 1U, .is_repeatable = true};
    const auto& names = cluster.node(node).services();
    cluster.node(node).start(
        repeat(&progress::increments, [=](int step) { return increment(names, step).retry(policy); }));
    cluster.node(node).start(repeat(&progress::transfers, [=](int step) {
      return transfer(names, step + 1, {accounts[step % 6]}, {accounts[(step + 1) % 6]}, 7).retry(policy);
    }));
  }

  [[nodiscard]] int increments() const { return progress_->increments; }

  void finish() {
    progress_->is_over = true;
    ASSERT_TRUE(cluster_.run_until([this] { return progress_->running == 0; }, 120s)) << cluster_;
    EXPECT_EQ(check_counters(cluster_), progress_->increments);
    EXPECT_EQ(check_books(cluster_), progress_->transfers);
  }

  /// Checks that the counters show one moment, and returns the number of increments until then.
  static int check_counters(test_cluster& cluster) {
    std::vector<int> values(counters);
    for (std::uint32_t shard = 0; shard < counters; ++shard)
      values[shard] = state_of(cluster, key_in_shard(shard)).balance - 100;
    values.push_back(cluster.await_with_retries(
        [](const services& names) { return ask(names.whereis("score"), 10s, append{}); }));
    EXPECT_TRUE(std::ranges::is_sorted(values, std::greater{}) && values.front() <= values.back() + 1)
        << testing::PrintToString(values);
    return std::accumulate(values.begin(), values.end(), 0);
  }

  /// Checks that each transfer has all its effects once, and returns their number.
  static int check_books(test_cluster& cluster) {
    EXPECT_EQ(cluster.await_with_retries([](const services& names) { return audit(names, accounts); }), 600);
    std::vector<int> committed;
    for (const char key : std::string{accounts})
      std::ranges::copy(state_of(cluster, {key}).log, std::back_inserter(committed));
    const auto finished_jobs = [&] {
      const auto counted =
          cluster.await_with_retries([](const services& names) { return job_queue{names}.counts(); });
      return counted.kinds.empty() ? 0 : counted.kinds.begin()->second.so_far.done;
    };
    for (int wait = 0;
         wait < 200 && std::min(finished_jobs(), state_of(cluster, "journal").log.size()) < committed.size();
         ++wait)
      cluster.advance(250ms);
    auto journal = state_of(cluster, "journal").log;
    std::ranges::sort(journal);
    std::ranges::sort(committed);
    EXPECT_EQ(journal, committed);
    EXPECT_EQ(finished_jobs(), committed.size());
    return static_cast<int>(committed.size());
  }

 private:
  struct progress {
    int increments = 0, transfers = 0, running = 2;
    bool is_over = false;
  };
  using request_maker = std::function<later<int>(int step)>;

  static later<int> increment(const services& names, int step) {
    const auto round = step / (counters + 1) + 1;
    const auto shard = static_cast<std::uint32_t>(step % (counters + 1));
    if (shard == counters) return ask(names.whereis("score"), 10s, append{round});
    return ask_once(account_of(names, key_in_shard(shard)), 10s, std::to_string(step), change{1})
        .then([round](int balance) {
          EXPECT_EQ(balance, 100 + round);
          return balance;
        });
  }

  static void run_client(service_actor* self, const std::shared_ptr<progress>& state, int progress::*steps,
                         const request_maker& make) {
    make((*state).*steps)
        .then([steps](int) { return wait_for(steps == &progress::transfers ? 100ms : 20ms); })
        .start(self, [=](const caf::expected<done>& result) {
          if (result)
            ++((*state).*steps);
          else if (!state->is_over)
            ADD_FAILURE() << "a request failed: " << error_sentence(result.error());
          if (result && !state->is_over) return run_client(self, state, steps, make);
          --state->running;
          self->quit();
        });
  }

  /// The client is an actor of its own, because it may run for longer than a call of the test.
  later<done> repeat(int progress::*steps, const request_maker& make) const {
    return later<done>{
        [state = progress_, steps, make](const asking& context, const later<done>::taker& callback) {
          context.self->system().spawn(
              [=](service_actor* self, const request_maker& make_request) -> caf::behavior {
                run_client(self, state, steps, make_request);
                return {[](look) {}};
              },
              make);
          callback(done{});
        }};
  }

  test_cluster& cluster_;
  const std::shared_ptr<progress> progress_ = std::make_shared<progress>();
};

}  // namespace bank
