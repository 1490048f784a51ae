// SPDX-License-Identifier: BSD-3-Clause
// Goal: a long outage is logged immediately and then rarely, and the recovery is logged too.
// Method: a simulated outage has one failure per second.
#include "bulwark/actors/core/outage_log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace bulwark {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

constexpr instant outage_begin{1h};

TEST(outage_log_test, a_day_of_failures_is_told_at_once_and_then_rarely) {
  outage_log log;
  std::vector<duration> logged;
  for (duration elapsed = 0s; elapsed < 4h; elapsed += 1s)
    if (const auto since = log.failed("refused", outage_begin + elapsed)) logged.push_back(*since);
  EXPECT_THAT(logged, ElementsAre(0s, 1min, 5min, 21min, 81min, 141min, 201min));
}

TEST(outage_log_test, each_new_reason_is_told_once_even_if_they_alternate) {
  outage_log log;
  int logged = 0;
  for (int i = 0; i < 50; ++i)
    logged += log.failed(i % 2 ? "refused" : "silence", outage_begin + i * 1s) ? 1 : 0;
  EXPECT_EQ(logged, 2);
}

TEST(outage_log_test, reasons_that_never_repeat_fill_no_log) {
  outage_log log;
  int logged = 0;
  for (int i = 0; i < 50; ++i) logged += log.failed(std::to_string(i), outage_begin + i * 1s) ? 1 : 0;
  EXPECT_EQ(logged, static_cast<int>(outage_log::reasons_max));
}

TEST(outage_log_test, the_end_is_told_and_the_next_outage_begins_anew) {
  outage_log log;
  EXPECT_EQ(log.worked(outage_begin), std::nullopt) << "there was no outage";
  EXPECT_EQ(log.failed("refused", outage_begin), duration{0s});
  EXPECT_EQ(log.worked(outage_begin + 90s), duration{90s});
  EXPECT_EQ(log.worked(outage_begin + 91s), std::nullopt);
  EXPECT_EQ(log.failed("refused", outage_begin + 92s), duration{0s});
}

}  // namespace
}  // namespace bulwark
