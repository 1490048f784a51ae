// SPDX-License-Identifier: BSD-3-Clause
// Goal: a minority of wrong clocks never moves the cluster's time, and conversions never overflow.
#include "bulwark/actors/core/cluster_clock.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

#include "bulwark/actors/core/saturated_time.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t noon_ms = 1'893'499'200'000, day_ms = 86'400'000;
constexpr instant boot{1h};

TEST(cluster_clock, a_minority_moves_nothing_and_half_of_the_clocks_only_widen_the_range) {
  std::mt19937 random{1};
  for (int round = 0; round < 2000; ++round) {
    std::vector<std::int64_t> clocks(1 + random() % 9, noon_ms);
    const auto wrong = random() % (clocks.size() / 2 + 1);
    for (std::size_t index = 0; index < wrong; ++index)
      clocks[index] += (random() % 2 == 0 ? day_ms : -day_ms) * static_cast<std::int64_t>(1 + random() % 5);
    std::ranges::shuffle(clocks, random);
    cluster_clock clock;
    for (std::uint32_t peer = 1; peer < clocks.size(); ++peer) clock.on_reading(peer, clocks[peer], boot);
    const auto time = clock.read(clocks[0] + 700, boot + 700ms);
    ASSERT_LE(time.earliest_ms, noon_ms + 700);
    ASSERT_GE(time.latest_ms, noon_ms + 700);
    ASSERT_TRUE(2 * wrong == clocks.size() || time.width_ms() == 0);
    ASSERT_TRUE(time.likely_ms == time.earliest_ms);
  }
}

struct cluster_clock_of_three : testing::Test {
  cluster_clock clock;

  void hear_both(std::int64_t unix_ms, duration since_boot) {
    for (const auto peer : {2U, 3U}) clock.on_reading(peer, unix_ms, boot + since_boot);
  }
};

TEST_F(cluster_clock_of_three, a_local_clock_within_the_tolerance_is_used_as_it_is) {
  hear_both(noon_ms, 0s);
  EXPECT_EQ(clock.read(noon_ms + 5000, boot).likely_ms, noon_ms + 5000);
  EXPECT_EQ(clock.read(noon_ms + 5001, boot).likely_ms, noon_ms);
}

TEST_F(cluster_clock_of_three, readings_that_waited_during_a_pause_do_not_set_the_time_back) {
  hear_both(noon_ms, 0s);
  for (int second = 1; second <= 5; ++second) hear_both(noon_ms + 1000L * second, 60s);
  EXPECT_EQ(clock.read(noon_ms + 60'000, boot + 60s).earliest_ms, noon_ms + 60'000);
}

TEST_F(cluster_clock_of_three, a_majority_can_set_the_time_back) {
  hear_both(noon_ms + day_ms, 0s);
  for (int second = 1; second <= 3; ++second) hear_both(noon_ms + 1000L * second, 1s * second);
  EXPECT_EQ(clock.read(noon_ms + day_ms, boot + 3s).likely_ms, noon_ms + 3000);
}

TEST_F(cluster_clock_of_three, a_peer_that_remembers_a_majority_breaks_a_tie) {
  hear_both(noon_ms, 0s);
  EXPECT_TRUE(clock.confirms(noon_ms, boot));
  EXPECT_FALSE(clock.confirms(noon_ms + day_ms, boot));
  for (const auto wrong_ms : {noon_ms - day_ms, noon_ms + day_ms}) {
    cluster_clock restarted;
    restarted.on_reading(1, noon_ms, boot);
    EXPECT_EQ(restarted.read(wrong_ms, boot).likely_ms, std::min(wrong_ms, noon_ms));
    restarted.on_reading(1, noon_ms, boot, true);
    EXPECT_EQ(restarted.read(wrong_ms, boot).likely_ms, noon_ms);
    EXPECT_EQ(restarted.read(wrong_ms, boot).width_ms(), day_ms);
    EXPECT_FALSE(restarted.confirms(noon_ms, boot));
  }
}

TEST_F(cluster_clock_of_three, silent_peers_are_forgotten) {
  hear_both(noon_ms, 0s);
  EXPECT_EQ(clock.read(noon_ms + day_ms, boot + 9min).likely_ms, noon_ms + 540'000);
  EXPECT_EQ(clock.read(noon_ms + day_ms, boot + 10min).likely_ms, noon_ms + day_ms);
}

TEST(saturated_time, rounds_up_and_never_overflows) {
  EXPECT_EQ(saturated_ms(1ns), 1);
  EXPECT_EQ(saturated_ms(1.5s), 1500);
  EXPECT_EQ(saturated_ms(std::chrono::hours::min()), 0);
  EXPECT_EQ(saturated_ms(std::chrono::hours::max()), latest_time_ms);
  EXPECT_EQ(saturated_ms(duration::max()), 9'223'372'036'855);
  EXPECT_EQ(saturated_duration(std::chrono::years{293}), duration::max());
  EXPECT_EQ(saturated_duration(std::chrono::years{292}), std::chrono::years{292});
}

}  // namespace
}  // namespace bulwark
