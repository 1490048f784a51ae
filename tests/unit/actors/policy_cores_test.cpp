// SPDX-License-Identifier: BSD-3-Clause
// Goal: the cores of policies decide as the manual says. Method: scripted and seeded random histories in
// virtual time.
#include <gmock/gmock.h>

#include "bulwark/actors/core/call_limiter.hpp"
#include "bulwark/actors/core/circuit_breaker.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/retry_budget.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;

struct circuits : testing::Test {
  int make_calls(int count, call_verdict outcome, duration length = {}) {
    int admitted = 0;
    for (; count > 0; --count) {
      const auto ticket = breaker.admit(now);
      if (!ticket) continue;
      ++admitted;
      breaker.record(*ticket, outcome, length, now);
    }
    return admitted;
  }

  instant now{};
  circuit_breaker breaker{{.failure_rate = 0.5, .slow_after = 1s}};
};

TEST_F(circuits, open_by_the_recent_calls_only) {
  make_calls(1000, call_verdict::succeeded);
  EXPECT_EQ(make_calls(100, call_verdict::inconclusive, 2s), 100);
  EXPECT_EQ(make_calls(100, call_verdict::failed), 10);
  EXPECT_EQ(breaker.cause(), "10 of 20 calls failed");
}

TEST_F(circuits, open_by_slow_calls) {
  EXPECT_EQ(make_calls(100, call_verdict::succeeded, 2s), 10);
  EXPECT_EQ(breaker.cause(), "10 of 10 calls were slow");
}

TEST_F(circuits, back_off_between_trials_and_start_over_after_a_recovery) {
  make_calls(10, call_verdict::failed);
  for (const auto pause : {2s, 4s, 8s, 16s, 30s, 30s}) {
    EXPECT_EQ(breaker.retry_after(now), pause);
    now += pause;
    EXPECT_EQ(make_calls(100, call_verdict::failed), 2);
  }
  now += 30s;
  make_calls(3, call_verdict::succeeded);
  EXPECT_EQ(make_calls(100, call_verdict::failed), 10);
  EXPECT_EQ(breaker.retry_after(now), 2s);
}

TEST_F(circuits, ignore_late_results_and_survive_trials_that_never_end) {
  const auto early = *breaker.admit(now);
  make_calls(10, call_verdict::failed);
  now += 2s;
  for (int trial = 0; trial < 3; ++trial) {
    EXPECT_TRUE(breaker.admit(now));
    breaker.record(early, call_verdict::succeeded, {}, now);
  }
  EXPECT_FALSE(breaker.admit(now));
  now += 30s;
  make_calls(3, call_verdict::succeeded);
  EXPECT_EQ(breaker.state(), circuit_state::closed);
}

TEST(retry_budgets, are_earned_by_successes_up_to_the_reserve) {
  retry_budget budget{{.ratio = 0.1}};
  for (const auto& [successes, expected] : {std::pair{0, 5}, {9, 0}, {1, 1}, {1000, 5}}) {
    for (int call = 0; call < successes; ++call) budget.on_success();
    int retries = 0;
    while (budget.try_spend()) ++retries;
    EXPECT_EQ(retries, expected);
  }
}

TEST(rate_limiters, stay_bounded_without_forgetting_a_heavy_caller) {
  rate_limiter limiter{{.calls = 2, .per = 1h}};
  limiter.take(0, {});
  for (std::uint64_t caller = 0; caller < rate_limiter::callers_max + 100; ++caller) limiter.take(caller, {});
  EXPECT_EQ(limiter.callers(), rate_limiter::callers_max);
  EXPECT_EQ(limiter.delay_of(0, {}), 30min);
  limiter.take(0, instant{1h});
  EXPECT_EQ(limiter.callers(), 1u);
}

TEST(call_limiters, count_the_calls_of_a_predecessor_before_they_grant_any) {
  call_limiter limiter{{.concurrency = {.calls = 2, .wait_max = 5s}}, instant{1s}};
  call_limiter::decisions out;
  for (const std::uint64_t call : {9, 8}) limiter.request(call, 0, 1h, {}, out);
  limiter.adopt(7);
  EXPECT_EQ(limiter.next_wakeup(), instant{1s});
  limiter.tick(instant{1s}, out);
  EXPECT_THAT(out, testing::ElementsAre(limiter_decision{9}));
}

TEST(call_limiters, charge_no_token_for_a_call_that_found_no_room) {
  call_limiter limiter{{.concurrency = {.calls = 1}, .rate = {.calls = 10, .per = 1h}}};
  call_limiter::decisions out;
  for (std::uint64_t call = 1; call <= 10; ++call) limiter.request(call, 0, 1h, {}, out);
  limiter.tick(instant{1s}, out);
  limiter.release(1, instant{2s}, out);
  limiter.request(11, 0, 1h, instant{2s}, out);
  EXPECT_EQ(out.back(), limiter_decision{11});
}

TEST(call_limiters, keep_their_limits_and_decide_each_call_once_and_in_time) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    random_stream random{seed};
    const auto below = [&](std::uint32_t bound) { return static_cast<std::uint32_t>(random() % bound); };
    const policy_options options{
        .concurrency = {1 + below(5), below(3) * 100ms},
        .rate = {.calls = 1 + below(50), .burst = 1 + below(5), .wait_max = below(3) * 100ms},
        .queue_max = below(8)};
    call_limiter limiter{options};
    std::map<std::uint64_t, instant> undecided;
    std::vector<std::uint64_t> running;
    std::vector<instant> starts;
    instant now{};
    for (std::uint64_t call = 1; call < 500 || limiter.next_wakeup(); ++call) {
      call_limiter::decisions out;
      now = std::min(now + below(40) * 1ms, limiter.next_wakeup().value_or(instant::max()));
      if (call < 500 && below(3) > 0) {
        undecided[call] = now;
        limiter.request(call, 0, 1h, now, out);
      } else if (!running.empty()) {
        limiter.release(running.back(), now, out);
        running.pop_back();
      } else {
        limiter.tick(now, out);
      }
      for (const auto& decision : out) {
        ASSERT_LE(now - undecided.at(decision.call), options.concurrency.wait_max + options.rate.wait_max);
        undecided.erase(decision.call);
        if (decision.rejection != call_rejection::none) continue;
        running.push_back(decision.call);
        starts.push_back(now);
        for (auto first = starts.begin(); first != starts.end(); ++first)
          ASSERT_LE(starts.end() - first, options.rate.burst + (now - *first) * options.rate.calls / 1s);
      }
      ASSERT_LE(running.size(), options.concurrency.calls);
      ASSERT_LE(undecided.size(), options.queue_max);
    }
    EXPECT_TRUE(undecided.empty());
    EXPECT_GT(starts.size(), 5u);
  }
}

TEST(policy_option_checks, name_a_part_that_is_configured_but_off) {
  EXPECT_THAT(policy_options{.breaker = {.window = 5}}.validate(), testing::HasSubstr("failure_rate"));
  EXPECT_THAT(policy_options{.breaker = {.failure_rate = 50}}.validate(), testing::HasSubstr("at most 1"));
  EXPECT_THAT(policy_options{.rate = {.per_caller = true}}.validate(), testing::HasSubstr("rate.calls"));
  EXPECT_THAT(policy_options{.hedge_after = duration::max()}.validate(), testing::HasSubstr("31 days"));
}

}  // namespace
}  // namespace bulwark
