// SPDX-License-Identifier: BSD-3-Clause
// Goal: the linearizability check agrees with trying every order of the calls.
#include <algorithm>
#include <numeric>

#include "bulwark/actors/core/random.hpp"
#include "counters.hpp"

namespace counters {
namespace {

struct sample_call {
  int amount = 0;
  call_result<int> result{};
};

sample_call answered(int amount, int answer, std::uint64_t started, std::uint64_t finished) {
  return {amount, {{std::nullopt, started, finished}, answer}};
}

testing::AssertionResult check_history(const std::vector<sample_call>& calls) {
  history<counter_model> recorded;
  for (const auto& call : calls)
    recorded.record(add{call.amount}, std::make_shared<const call_result<int>>(call.result));
  return recorded.is_linearizable();
}

/// A call with an unknown outcome that comes last in an order has in effect not happened.
bool has_valid_order(const std::vector<sample_call>& calls) {
  std::vector<std::size_t> order(calls.size());
  std::iota(order.begin(), order.end(), 0);
  do {
    int total = 0;
    std::uint64_t latest_start = 0;
    const auto fits = [&](std::size_t index) {
      const auto& result = calls[index].result;
      total += calls[index].amount;
      latest_start = std::max(latest_start, result.started);
      return result.error || (result.value == total && result.finished > latest_start);
    };
    if (std::ranges::all_of(order, fits)) return true;
  } while (std::ranges::next_permutation(order).found);
  return false;
}

TEST(history, agrees_with_brute_force) {
  random_stream random{1};
  int valid = 0;
  for (int round = 0; round < 1000; ++round) {
    std::vector<sample_call> calls;
    for (int total = 0; calls.size() < 5;) {
      const auto amount = static_cast<int>(random.below(3));
      const auto started = 2 * (calls.size() + random.below(4)) + 1;
      if (random.below(8) > 0) total += amount;
      auto& call = calls.emplace_back(answered(amount, total, started, started + 2 * random.below(3) + 1));
      if (random.below(4) > 0) continue;
      call.result.value.reset();
      call.result.error = caf::make_error(caf::sec::request_timeout);
    }
    const bool is_valid = has_valid_order(calls);
    ASSERT_EQ(bool{check_history(calls)}, is_valid) << "round " << round;
    if (is_valid) ++valid;
  }
  EXPECT_THAT(valid, testing::AllOf(testing::Gt(200), testing::Lt(800)));
}

TEST(history, a_rejected_call_must_have_no_effect) {
  const sample_call rejected{5, {{caf::make_error(service_error::overloaded), 1, 2}}};
  EXPECT_TRUE(check_history({rejected, answered(1, 1, 3, 4)}));
  EXPECT_THAT(check_history({rejected, answered(1, 6, 3, 4)}).message(),
              testing::ContainsRegex("explains .*add.*1.* -> 6"));
}

TEST(history, may_be_long) {
  std::vector<sample_call> calls;
  for (std::uint64_t call = 1; call <= 10'000; ++call)
    calls.push_back(answered(1, static_cast<int>(call), 2 * call, 2 * call + 7));
  EXPECT_TRUE(check_history(calls));
}

}  // namespace
}  // namespace counters
