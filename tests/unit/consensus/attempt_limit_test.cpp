// SPDX-License-Identifier: BSD-3-Clause
// Goal: transactions are limited when most of their steps are slow, and only then.
#include "bulwark/consensus/core/attempt_limit.hpp"

#include <gtest/gtest.h>

namespace bulwark::consensus {
namespace {

using namespace std::chrono_literals;
using step = attempt_limit::step;

struct limited_process {
  /// Lets a period pass in which steps took these times. Returns how many of 1000 new attempts are admitted.
  std::size_t admitted_after(std::initializer_list<duration> times) {
    for (const auto time : times) limit.on_step(step::prepare, time);
    now += 100ms;
    std::size_t admitted = 0;
    for (int attempt = 0; attempt < 1000; ++attempt) admitted += limit.begin(false, 400ms, now) ? 1 : 0;
    return admitted;
  }

  attempt_limit limit;
  instant now{1h};
};

TEST(attempt_limit, some_slow_attempts_limit_nobody) {
  limited_process process;
  for (int period = 0; period < 20; ++period) EXPECT_EQ(process.admitted_after({4s, 5ms}), 1000U);
}

TEST(attempt_limit, a_few_quick_steps_do_not_hide_an_overloaded_host) {
  limited_process process;
  ASSERT_EQ(process.admitted_after({}), 1000U);
  ASSERT_EQ(process.admitted_after({900ms, 5ms, 900ms}), 1000U);
  EXPECT_EQ(process.admitted_after({900ms, 5ms, 900ms}), 0U);
}

TEST(attempt_limit, attempts_that_open_quickly_but_get_no_further_do_not_raise_the_limit) {
  limited_process process;
  const auto after_quick_opening = [&] {
    process.limit.on_step(step::open, 5ms);
    return process.admitted_after({});
  };
  ASSERT_EQ(process.admitted_after({}), 1000U);
  ASSERT_EQ(process.admitted_after({900ms}), 1000U);
  for (int period = 0; period < 99; ++period) ASSERT_EQ(after_quick_opening(), 0U) << period;
  // By now the attempts may be of a kind that prepares nothing.
  EXPECT_GT(after_quick_opening(), 0U);
}

TEST(attempt_limit, a_rare_kind_of_step_that_was_slow_does_not_limit_attempts_that_commit_without_it) {
  limited_process process;
  ASSERT_EQ(process.admitted_after({}), 1000U);
  ASSERT_EQ(process.admitted_after({900ms}), 1000U);
  for (int period = 0; period < 20; ++period) {
    for (const auto kind : {step::open, step::propose}) process.limit.on_step(kind, 5ms);
    ASSERT_EQ(process.admitted_after({}), 1000U) << period;
  }
}

TEST(attempt_limit, a_slow_step_long_ago_does_not_limit_a_batch) {
  limited_process process;
  process.limit.on_step(step::propose, 400ms);
  process.now += 1h;
  EXPECT_EQ(process.admitted_after({}) + process.admitted_after({}), 2000U);
}

TEST(attempt_limit, when_all_steps_are_slow_only_retries_begin_until_some_attempts_have_ended) {
  limited_process process;
  ASSERT_EQ(process.admitted_after({}), 1000U);
  ASSERT_EQ(process.admitted_after({90ms}), 1000U);
  EXPECT_EQ(process.admitted_after({90ms}), 0U);
  EXPECT_TRUE(process.limit.begin(true, 400ms, process.now));
  for (int attempt = 0; attempt < 2000; ++attempt) process.limit.end();
  EXPECT_EQ(process.admitted_after({900ms}), attempt_limit::attempts_always_admitted - 1);
  // The client repeats a batch that is refused in part, and waits for the rest.
  auto admitted = attempt_limit::attempts_always_admitted;
  for (int period = 0; period < 6 && admitted < 1000; ++period) {
    for (; admitted > 0; --admitted) process.limit.end();
    admitted = process.admitted_after({5ms});
  }
  EXPECT_EQ(admitted, 1000U);
}

}  // namespace
}  // namespace bulwark::consensus
