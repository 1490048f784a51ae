// SPDX-License-Identifier: BSD-3-Clause
// Goal: all nodes come to the same counts of subscribers, whatever packets are lost and whichever node
// restarts. Method: seeded runs of three nodes against plain sums.
#include "bulwark/kv/core/subscriber_counts.hpp"

#include <gtest/gtest.h>

#include <array>

#include "bulwark/actors/core/random.hpp"

namespace bulwark::kv {
namespace {

struct counting_nodes {
  static constexpr std::uint32_t size = 3;
  static constexpr std::size_t channels = 6;

  void exchange(double loss) {
    now += std::chrono::milliseconds{50};
    for (std::uint32_t node = 0; node < size; ++node) {
      nodes[node].set_peers({(node + 1) % size, (node + 2) % size});
      for (const auto& packet : nodes[node].take_packets(now))
        if (random.next01() >= loss) nodes[packet.peer].receive(node, packet.bytes, now);
    }
  }
  void change_at(std::size_t node) {
    const auto channel = random.below(channels);
    auto& count = subscribed[node][channel];
    const bool is_added = count == 0 || random.below(3) == 0;
    count = is_added ? count + 1 : count - 1;
    nodes[node].change(subscription_kind::channel, std::to_string(channel), is_added);
  }
  void expect_exact() const {
    for (std::size_t channel = 0; channel < channels; ++channel)
      for (const auto& node : nodes)
        EXPECT_EQ(node.receptions_of(std::to_string(channel), false),
                  subscribed[0][channel] + subscribed[1][channel] + subscribed[2][channel]);
  }

  random_stream random;
  std::array<subscriber_counts, size> nodes{};
  std::array<std::array<std::size_t, channels>, size> subscribed{};
  instant now{};
};

TEST(subscriber_counting, converges_after_losses_and_restarts) {
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    counting_nodes cluster{random_stream{seed}};
    for (int step = 0; step < 200; ++step) {
      const auto node = cluster.random.below(counting_nodes::size);
      cluster.change_at(node);
      if (cluster.random.below(40) == 0) {
        cluster.nodes[node] = {};
        cluster.subscribed[node] = {};
      }
      cluster.exchange(0.1);
    }
    for (int step = 0; step < 120; ++step) cluster.exchange(0);
    cluster.expect_exact();
  }
}

TEST(subscriber_counting, a_change_is_shared_once_all_count_it_and_nobody_waits_long_for_a_silent_peer) {
  counting_nodes cluster{random_stream{1}};
  const auto exchanges_until_shared = [&](double loss) {
    cluster.change_at(0);
    int exchanges = 0;
    for (; cluster.nodes[0].shared_revision() < cluster.nodes[0].revision() && exchanges < 100; ++exchanges)
      cluster.exchange(loss);
    return exchanges;
  };
  cluster.exchange(0);
  for (int change = 0; change < 50; ++change) {
    EXPECT_LE(exchanges_until_shared(0), 2);
    cluster.expect_exact();
  }
  EXPECT_LT(exchanges_until_shared(1), 10);
  EXPECT_EQ(exchanges_until_shared(1), 0);
}

}  // namespace
}  // namespace bulwark::kv
