// SPDX-License-Identifier: BSD-3-Clause
// Goal: clients that write again right after their response share a slot, and batching hardly delays other
// clients.
// Method: a leader with a constant sync time serves various seeded client workloads.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "bulwark/actors/core/random.hpp"
#include "replica_bench.hpp"

namespace bulwark::consensus {
namespace {

using namespace std::chrono_literals;

constexpr duration sync_time = 1ms;

void with_gathering(replica_options& options) {
  options.timeout = 1h;
  options.gather_max = 3ms;
}
void without_gathering(replica_options& options) { options.timeout = 1h; }

void let_lead(replica_bench& bench) {
  bench.pass(200ms);
  while (!bench.writes.empty()) bench.sync();
}

/// A single-node leader whose disk syncs all pending writes whenever it is idle.
class served_clients {
 public:
  explicit served_clients(void (*change)(replica_options&)) : bench_{1, {}, change} { let_lead(bench_); }

  void write_in(duration time) { arrivals_.insert(bench_.now() + time); }

  /// Each client writes again `think_time` after its response, or never if that is empty.
  void run(duration how_long, std::optional<duration> think_time) {
    for (const auto end = bench_.now() + how_long; bench_.now() < end; bench_.pass(20us)) {
      for (; !arrivals_.empty() && *arrivals_.begin() <= bench_.now(); arrivals_.erase(arrivals_.begin())) {
        sent_at_[++requests_] = bench_.now();
        bench_.step(client_request{requests_, request_kind::write, "x"});
      }
      work_disk();
      for (const auto& response : bench_.answers) {
        EXPECT_EQ(response.result, outcome::done);
        waited_ += bench_.now() - sent_at_.extract(response.request).mapped();
        ++done_;
        if (think_time) write_in(*think_time + static_cast<int>(done_ % 4) * 20us);
      }
      bench_.clear();
    }
  }

  [[nodiscard]] double mean_syncs_waited() const { return 1.0 * waited_ / sync_time / done_; }
  [[nodiscard]] std::size_t open() const { return sent_at_.size(); }

 private:
  void work_disk() {
    if (!syncing_.empty() && bench_.now() >= synced_at_) {
      auto pending = std::exchange(bench_.writes, std::exchange(syncing_, {}));
      bench_.sync();
      bench_.writes.insert(bench_.writes.begin(), pending.begin(), pending.end());
    }
    if (!syncing_.empty() || bench_.writes.empty()) return;
    syncing_ = std::exchange(bench_.writes, {});
    synced_at_ = bench_.now() + sync_time;
  }

  replica_bench bench_;
  std::multiset<instant> arrivals_;
  std::map<std::uint64_t, instant> sent_at_;
  std::vector<persist> syncing_;
  instant synced_at_{};
  std::uint64_t requests_ = 0;
  std::uint32_t done_ = 0;
  duration waited_{};
};

double syncs_waited_in_turns(void (*change)(replica_options&), int clients, duration think_time) {
  served_clients served{change};
  for (int i = 0; i < clients; ++i) served.write_in(i * 300us);
  served.run(500ms, think_time);
  return served.mean_syncs_waited();
}

TEST(gathering, clients_that_come_straight_back_wait_for_one_sync_in_place_of_two) {
  for (const int clients : {2, 4, 16}) {
    EXPECT_GT(syncs_waited_in_turns(without_gathering, clients, 100us), 1.7) << clients;
    EXPECT_LT(syncs_waited_in_turns(with_gathering, clients, 100us), 1.15) << clients;
  }
}

TEST(gathering, a_lone_client_is_never_held) {
  for (const duration think_time : {0us, 500us, 5000us})
    EXPECT_EQ(syncs_waited_in_turns(with_gathering, 1, think_time),
              syncs_waited_in_turns(without_gathering, 1, think_time));
}

TEST(gathering, writes_that_come_at_their_own_pace_hardly_wait_longer) {
  for (const duration mean_gap : {50us, 300us, 1000us, 3000us}) {
    const auto syncs_waited = [&](void (*change)(replica_options&)) {
      served_clients served{change};
      random_stream random{1};
      for (auto left = 3s / mean_gap; left > 0; --left)
        served.write_in(std::chrono::microseconds{random.below(3'000'000)});
      served.run(3100ms, std::nullopt);
      EXPECT_EQ(served.open(), 0U);
      return served.mean_syncs_waited();
    };
    EXPECT_LT(syncs_waited(with_gathering), 1.05 * syncs_waited(without_gathering)) << mean_gap.count();
  }
}

TEST(gathering, writes_in_bulk_do_not_wait_for_the_slot_in_flight) {
  replica_bench bench{1, {}, with_gathering};
  let_lead(bench);
  const std::string half(48u << 10, 'x');
  bench.step(client_request{1, request_kind::write, "flies"});
  bench.step(client_request{2, request_kind::write, half});
  EXPECT_EQ(bench.core().status().in_flight, 1U);
  bench.step(client_request{3, request_kind::write, half});
  EXPECT_EQ(bench.core().status().in_flight, 2U);
}

TEST(gathering, who_is_held_for_clients_that_have_left_goes_on_by_the_clock) {
  replica_bench bench{1, {}, with_gathering};
  let_lead(bench);
  bench.step(client_request{1, request_kind::write, "leaves"});
  bench.step(client_request{2, request_kind::write, "held"});
  bench.stand_still(20ms);
  bench.sync();
  ASSERT_EQ(bench.core().status().in_flight, 0U);
  const auto due = bench.core().next_wakeup();
  EXPECT_LE(due - bench.now(), 3ms);
  bench.pass(due - bench.now());
  EXPECT_EQ(bench.core().status().in_flight, 1U);
}

}  // namespace
}  // namespace bulwark::consensus
