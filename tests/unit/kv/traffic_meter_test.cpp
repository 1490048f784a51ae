// SPDX-License-Identifier: BSD-3-Clause
// Goal: each command and each wait is counted in exactly one sample, and the number of samples is bounded.
// Method: the test supplies the times.
#include "bulwark/kv/traffic_meter.hpp"

#include <gtest/gtest.h>

namespace bulwark::kv {
namespace {

using namespace std::chrono_literals;

TEST(wait_counts, a_wait_counts_for_the_first_bound_that_it_does_not_pass) {
  wait_counts waits;
  for (const duration latency : {0ms, 1ms, 3ms, 5ms, 60'000ms}) waits.note(latency);
  EXPECT_EQ(waits.counts, (decltype(waits.counts){1, 0, 0, 0, 1, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}));
  EXPECT_DOUBLE_EQ(waits.seconds, 60.009);
}

TEST(traffic_meter, keeps_the_latest_seconds_and_the_sum_of_all) {
  instant now{};
  traffic_meter meter{now};
  EXPECT_EQ(meter.latest().commands_a_second(), 0u);
  wait_counts single_wait;
  single_wait.note(1ms);
  for (int left = 5 * 400; left > 0; --left) {
    meter.add(7, single_wait);
    meter.tick(now += 200ms);
  }
  EXPECT_EQ(meter.total().commands, 7u * 5 * 400);
  EXPECT_EQ(meter.latest().commands_a_second(), 35u);
  EXPECT_EQ(meter.latest().waits.requests(), 5u);
  EXPECT_EQ(meter.samples_after(0).size(), traffic_meter::samples_max);
  EXPECT_EQ(meter.samples_after(398).at(0).number, 399u);
  EXPECT_TRUE(meter.samples_after(400).empty());
}

}  // namespace
}  // namespace bulwark::kv
