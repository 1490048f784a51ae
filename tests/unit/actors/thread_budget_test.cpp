// SPDX-License-Identifier: BSD-3-Clause
// Goal: work never uses more threads than its budget, and never waits while a thread is available.
// Method: seeded random steps are compared with a reference count of running and blocked threads.
#include "bulwark/actors/core/thread_budget.hpp"

#include <gtest/gtest.h>

#include <random>

namespace bulwark {
namespace {

TEST(thread_budget, keeps_its_bounds_and_always_knows_what_would_help) {
  for (unsigned seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random{seed};
    const std::size_t width = 1 + random() % 4, spares_max = random() % 6;
    thread_budget budget{width, spares_max};
    std::size_t running = 0, blocked = 0, threads = width;
    for (int step = 0; step < 500; ++step) {
      const auto action = random() % 9;
      if (action <= 1 && budget.may_begin()) {
        budget.begin();
        ++running;
      }
      if ((action == 2 || action == 3) && running > 0) {
        budget.block();
        --running;
        ++blocked;
      }
      if (action == 4 && running > 0) {
        budget.end(false);
        --running;
      }
      if (action == 5 && blocked > 0) {
        budget.end(true);
        --blocked;
      }
      if (action == 6) threads -= budget.release_spares(random() % 4);
      if (action >= 7 && budget.wants_spare()) {
        budget.add_spare();
        ++threads;
      }
      ASSERT_LE(running, width);
      ASSERT_LE(std::max(width, running + blocked), threads);
      ASSERT_LE(threads, width + spares_max);
      ASSERT_EQ(budget.may_begin() || budget.wants_spare(),
                running < width && running + blocked < width + spares_max);
    }
  }
}

TEST(thread_budget, gives_a_spare_up_after_a_whole_period_without_need) {
  thread_budget budget{1, 4};
  budget.begin();
  budget.block();
  budget.add_spare();
  budget.begin();
  budget.end(false);
  EXPECT_EQ(budget.release_spares(9), 0U);
  EXPECT_EQ(budget.release_spares(9), 1U);
  EXPECT_TRUE(budget.wants_spare()) << "the blocked one is still there";
}

}  // namespace
}  // namespace bulwark
