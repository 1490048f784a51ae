// SPDX-License-Identifier: BSD-3-Clause
// Goal: a burst that exceeds the network is sent and logged about once, causes no election, and leaves a
// cluster that serves. Method: test clusters with little bandwidth, whose traffic is counted.
#include "loaded_cluster.hpp"

namespace bank {
namespace {

using bursts = with_partitions;

/// Spreads the writes over the nodes, and returns how many of them succeeded.
std::size_t write_burst(test_cluster& cluster, std::size_t writes, std::size_t bytes) {
  std::vector<call_handle<int>> calls;
  for (std::size_t number = 0; number < writes; ++number) {
    const auto node = cluster.node(1 + number % 3);
    calls.push_back(node.start(write_note(node.services(), "large" + std::to_string(number), bytes)));
  }
  cluster.wait_for_calls();
  return std::ranges::count_if(calls, [](const auto& call) { return call->value.has_value(); });
}

TEST_P(bursts, a_burst_of_large_writes_is_sent_once_and_causes_no_election) {
  constexpr std::size_t writes = 192, bytes = 100'000;
  test_cluster cluster{3, loaded_application(), limited(GetParam(), {.network_bytes_per_second = 4'000'000})};
  const auto ballots_before = ballots(cluster);
  const auto before = cluster.traffic();
  EXPECT_GE(write_burst(cluster, writes, bytes), writes / 4);
  EXPECT_TRUE(serves_within(cluster, 10s));
  // Two thirds of the writes travel to their key's node, and in one group two thirds go on to the leader.
  const auto minimum = writes * bytes * (GetParam() == 0 ? 10 : 8) / 3;
  EXPECT_LE(cluster.traffic().bytes_sent - before.bytes_sent, minimum * 5 / 4);
  EXPECT_LE(cluster.traffic().bytes_logged - before.bytes_logged, 3 * writes * bytes * 5 / 4);
  EXPECT_EQ(ballots(cluster), ballots_before) << cluster.timeline() << cluster.log();
}

TEST_P(bursts, a_burst_that_cannot_finish_in_time_leaves_a_cluster_that_serves) {
  constexpr std::size_t writes = 192, bytes = 100'000, bytes_per_second = 500'000;
  test_cluster cluster{3, loaded_application(),
                       limited(GetParam(), {.network_bytes_per_second = bytes_per_second})};
  const auto ballots_before = ballots(cluster);
  const auto before = cluster.traffic();
  EXPECT_GT(write_burst(cluster, writes, bytes), 0U);
  EXPECT_TRUE(serves_within(cluster, 1s * (2 * writes * bytes / bytes_per_second)));
  EXPECT_LE(cluster.traffic().bytes_sent - before.bytes_sent, 4 * writes * bytes);
  EXPECT_LE(cluster.traffic().bytes_logged - before.bytes_logged, 3 * writes * bytes * 5 / 4);
  EXPECT_EQ(ballots(cluster), ballots_before) << cluster.timeline() << cluster.log();
}

TEST(slow_links, a_save_that_outlasts_its_timeout_is_logged_once) {
  constexpr std::size_t bytes = 250'000;
  test_cluster cluster{3, loaded_application(), limited(0)};
  std::string key = "photo";
  while (cluster.host_of("note", key) == cluster.leader()) key += '+';
  const auto host = cluster.node(cluster.host_of("note", key));
  for (std::uint32_t node = 1; node <= 3; ++node) cluster.slow_link(node, node % 3 + 1, 140'000);
  const auto before = cluster.traffic();
  host.start(write_note(host.services(), key, bytes));
  cluster.advance(30s);
  cluster.heal();
  EXPECT_TRUE(serves_within(cluster, 10s));
  EXPECT_GE(cluster.traffic().bytes_logged - before.bytes_logged, 3 * bytes);
  EXPECT_LE(cluster.traffic().bytes_logged - before.bytes_logged, 6 * bytes + 600'000)
      << "the lease renewals of half a minute take some room, too" << cluster.log();
}

TEST_P(bursts, large_saves_that_a_crash_interrupts_are_not_lost) {
  for (auto delay = 10ms; delay < 1s; delay += 1ms * sized(400, 10)) {
    test_cluster cluster{3, loaded_application(),
                         limited(GetParam(), {.network_bytes_per_second = 2'500'000})};
    const auto leader = cluster.leader();
    const auto client = cluster.node(leader % 3 + 1);
    std::map<std::string, call_handle<int>> calls;
    for (int number = 0; number < 12; ++number) {
      const auto key = "large" + std::to_string(number);
      calls.emplace(key, client.start(write_note(client.services(), key, 200'000)));
    }
    cluster.advance(delay);
    cluster.kill(leader);
    cluster.advance(11s);
    ASSERT_TRUE(serves_within(cluster, 10s, {client.id()}));
    for (const auto& [key, call] : calls) {
      const auto stored = cluster.call(client.services().keyed("note")[key], notes::measure_note{});
      EXPECT_TRUE(stored == 200'000 || !call->value) << key << " after " << delay.count() << " ms";
    }
  }
}

TEST_P(bursts, after_random_slowdowns_the_cluster_serves_within_ten_seconds) {
  using enum fault_kind;
  explore({.seeds = sized<std::uint64_t>(2, 40)}, [] {
    test_cluster cluster{3, loaded_application(),
                         limited(GetParam(), {.network_bytes_per_second = 12'500'000})};
    const auto before = cluster.traffic();
    constexpr std::size_t writes = 200, bytes = 50'000;
    const auto workload = [&] {
      for (std::size_t number = 0; number < writes; ++number) {
        const auto node = cluster.node(1 + number % 3);
        node.start(write_note(node.services(), "large" + std::to_string(number), bytes));
        cluster.advance(50ms);
      }
      cluster.heal();
    };
    const auto began = cluster.elapsed();
    cluster.under_faults(
        workload,
        {.kinds = {slow_link, broken_link, slow_disk, hung_disk, slow_node, flapping_node}, .count_max = 4});
    EXPECT_TRUE(serves_within(cluster, 10s));
    EXPECT_LE(cluster.elapsed() - began, writes * 50ms + 10s + 10s)
        << "a request may take 10 s, and so may the recovery";
    EXPECT_LE(cluster.traffic().bytes_sent - before.bytes_sent, 8 * writes * bytes);
    EXPECT_LE(cluster.traffic().bytes_logged - before.bytes_logged, 6 * writes * bytes);
  });
}

TEST(returned_requests, large_ones_do_not_fill_the_links_while_no_host_can_take_them) {
  test_cluster cluster{3, loaded_application(), limited(4, {.network_bytes_per_second = 12'500'000})};
  cluster.advance(3s);
  const auto before = cluster.traffic();
  for (const std::uint32_t node : {2, 3}) cluster.slow_disk(node, 8s);
  constexpr std::size_t writes = 120, bytes = 50'000;
  for (std::size_t number = 0; number < writes; ++number) {
    const auto node = cluster.node(1 + number % 3);
    node.start(write_note(node.services(), "large" + std::to_string(number), bytes));
    cluster.advance(70ms);
  }
  EXPECT_LE(cluster.traffic().bytes_sent - before.bytes_sent, 8 * writes * bytes);
}

INSTANTIATE_TEST_SUITE_P(partitions, bursts, testing::Values(0, sized(2, 4)));

}  // namespace
}  // namespace bank
