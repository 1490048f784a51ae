// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "bulwark/actors/core/policy_options.hpp"

namespace bulwark {

/// A token bucket for each caller, which is stored as the time at which it is full again (the generic cell
/// rate algorithm). It is pure, and is not thread-safe.
class rate_limiter {
 public:
  /// Beyond this number, the caller whose bucket is fullest is forgotten.
  static constexpr std::size_t callers_max = 100'000;

  explicit rate_limiter(const rate_limit_options& options)
      : interval_{options.calls == 0 ? duration{}
                                     : (options.per - duration{1}) / options.calls + duration{1}},
        tolerance_{interval_ * (std::int64_t{options.burst != 0 ? options.burst : options.calls} - 1)} {}

  /// Returns how long the caller must wait for a token.
  [[nodiscard]] duration delay_of(std::uint64_t caller, instant now) const {
    const auto found = full_at_.find(caller);
    return found == full_at_.end() ? duration::zero()
                                   : std::max(found->second - now - tolerance_, duration::zero());
  }

  /// Takes the caller's next token, which may lie in the future.
  void take(std::uint64_t caller, instant now) {
    if (interval_ == duration::zero()) return;
    auto& full_at = full_at_.try_emplace(caller, now).first->second;
    by_time_.erase({full_at, caller});
    full_at = std::max(full_at, now) + interval_;
    by_time_.emplace(full_at, caller);
    while (by_time_.begin()->first <= now || by_time_.size() > callers_max) {
      full_at_.erase(by_time_.begin()->second);
      by_time_.erase(by_time_.begin());
    }
  }

  void give_back(std::uint64_t caller) {
    const auto found = full_at_.find(caller);
    if (found == full_at_.end()) return;
    by_time_.erase({found->second, caller});
    found->second -= interval_;
    by_time_.emplace(found->second, caller);
  }

  [[nodiscard]] std::size_t callers() const { return full_at_.size(); }

 private:
  const duration interval_;
  const duration tolerance_;
  std::map<std::uint64_t, instant> full_at_;
  std::set<std::pair<instant, std::uint64_t>> by_time_;
};

}  // namespace bulwark
