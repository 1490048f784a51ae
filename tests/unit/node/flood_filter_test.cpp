// SPDX-License-Identifier: BSD-3-Clause
// Goal: a flood that is being refused hardly gets past the frontend, and nobody else notices the filter.
#include "frontends/flood_filter.hpp"

#include <gtest/gtest.h>

namespace bulwark::fronts {
namespace {

using namespace std::chrono_literals;

class flood_filter_test : public testing::Test {
 protected:
  struct tally {
    int passed = 0;
    int served = 0;
  };

  /// Offers requests for a second to a service that serves at most `capacity` of them.
  tally offer(int rate, int capacity) {
    tally result;
    for (int millisecond = 0; millisecond < 1000; ++millisecond) {
      now += 1ms;
      int passed = 0;
      for (int request = 0; request < rate / 1000; ++request) passed += filter.admits(flooder, now) ? 1 : 0;
      const int served = std::min(passed, capacity / 1000);
      for (int answer = 0; answer < served; ++answer) filter.on_served();
      if (served < passed) flood_filter::on_refused(flooder, now);
      result = {result.passed + passed, result.served + served};
    }
    return result;
  }

  instant now{1h};
  flood_filter filter;
  flood_filter::client flooder;
};

TEST_F(flood_filter_test, the_service_stays_busy_and_has_little_to_refuse) {
  offer(200'000, 20'000);
  const auto flood = offer(200'000, 20'000);
  EXPECT_EQ(flood.served, 20'000);
  EXPECT_LT(flood.passed, 25'000);
}

TEST_F(flood_filter_test, another_client_is_not_limited) {
  offer(200'000, 0);
  flood_filter::client other;
  for (int request = 0; request < 100'000; ++request) ASSERT_TRUE(filter.admits(other, now));
}

TEST_F(flood_filter_test, a_modest_rate_passes_even_if_all_of_it_is_refused) {
  for (int second = 0; second < 10; ++second) EXPECT_EQ(offer(1000, 0).passed, 1000);
}

TEST_F(flood_filter_test, the_limit_ends_a_second_after_the_last_refusal) {
  offer(200'000, 0);
  EXPECT_GT(offer(200'000, 200'000).served, 180'000);
  offer(200'000, 200'000);
  EXPECT_EQ(offer(900'000, 900'000).served, 900'000);
}

}  // namespace
}  // namespace bulwark::fronts
