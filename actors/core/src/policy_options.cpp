// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/policy_options.hpp"

namespace bulwark {

namespace {

bool is_positive_share(double value) { return value > 0 && value <= 1; }

std::string problem_of(const circuit_breaker_options& breaker) {
  if (breaker == circuit_breaker_options{}) return {};
  const bool counts_only_slow_calls = breaker.failure_rate == 0 && breaker.slow_after > duration::zero();
  if ((!is_positive_share(breaker.failure_rate) && !counts_only_slow_calls) ||
      !is_positive_share(breaker.slow_rate))
    return "breaker.failure_rate and breaker.slow_rate must be above 0 and at most 1";
  if (breaker.window == 0 || breaker.window > 100'000) return "breaker.window must be from 1 to 100000";
  if (breaker.open_for == duration::zero()) return "breaker.open_for must be above zero";
  if (breaker.trial_calls == 0 || breaker.trial_calls > 1000)
    return "breaker.trial_calls must be from 1 to 1000";
  return {};
}

std::string problem_of(const rate_limit_options& rate) {
  if (rate == rate_limit_options{}) return {};
  if (rate.calls == 0 || rate.per == duration::zero()) return "rate.calls and rate.per must be above zero";
  if (rate.burst / rate.calls > std::chrono::days{365} / rate.per)
    return "rate.burst is more than the calls of a year";
  return {};
}

}  // namespace

std::string policy_options::validate() const {
  for (const auto time : {breaker.slow_after, breaker.open_for, breaker.open_max, concurrency.wait_max,
                          rate.per, rate.wait_max, hedge_after})
    if (time < duration::zero() || time > std::chrono::days{31})
      return "each duration must be from zero to 31 days";
  if (auto problem = problem_of(breaker); !problem.empty()) return problem;
  if (auto problem = problem_of(rate); !problem.empty()) return problem;
  if (concurrency != concurrency_limit_options{} && concurrency.calls == 0)
    return "concurrency.calls must be above zero";
  if (retries != retry_budget_options{} && (!is_positive_share(retries.ratio) || retries.reserve == 0))
    return "retries.ratio must be above 0 and at most 1, and retries.reserve above zero";
  if (scope == policy_scope::cluster && concurrency.calls == 0 && rate.calls == 0)
    return "the scope `cluster` needs a concurrency limit or a rate limit";
  return {};
}

}  // namespace bulwark
