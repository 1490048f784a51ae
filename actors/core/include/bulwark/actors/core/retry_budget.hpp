// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>

#include "bulwark/actors/core/policy_options.hpp"

namespace bulwark {

/// Limits retries to a reserve plus a share of the successful calls. Failed calls earn nothing, so the budget
/// need not know which of them were retries. It is pure, and is not thread-safe.
class retry_budget {
 public:
  explicit retry_budget(const retry_budget_options& options) : options_{options}, balance_(options.reserve) {}

  void on_success() { balance_ = std::min<double>(balance_ + options_.ratio, options_.reserve); }

  [[nodiscard]] bool try_spend() {
    constexpr double rounding_error = 1e-9;
    if (balance_ < 1 - rounding_error) return false;
    balance_ -= 1;
    return true;
  }

 private:
  const retry_budget_options options_;
  double balance_;
};

}  // namespace bulwark
