// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <chrono>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::fronts {

/// Refuses most of a flood before it reaches a handler.
///
/// A request that is refused deep in the node has cost almost as much as one that is served. So the clients
/// whose requests were recently refused there share a budget: a little more than the frontend completes, plus
/// a fixed rate. The queues behind the frontend still decide how much work they take. Other clients are not
/// affected, and neither is anybody while refusals are rare.
///
/// Source: Beyer et al., "Site Reliability Engineering" (2016), chapter 21, on adaptive throttling
/// Owner:  One frontend owns it. It is not thread-safe.
class flood_filter {
 public:
  /// Each connection keeps one.
  struct client {
    instant limited_until{};
  };

  [[nodiscard]] bool admits(client& sender, instant now) {
    if (now >= sender.limited_until) return true;
    add_to_budget(requests_per_second * std::chrono::duration<double>{now - refilled_at_}.count());
    refilled_at_ = now;
    if (budget_ < 1) {
      on_refused(sender, now);
      return false;
    }
    --budget_;
    return true;
  }

  void on_served() { add_to_budget(requests_per_served); }
  /// Records that a request was refused because of overload.
  static void on_refused(client& sender, instant now) { sender.limited_until = now + limit_time; }

 private:
  static constexpr duration limit_time = std::chrono::seconds{1};
  static constexpr double requests_per_second = 1000, requests_per_served = 1.125;
  /// Answers come in batches, and this holds the budget of a large one.
  static constexpr double budget_max = 4096;

  void add_to_budget(double requests) { budget_ = std::min(budget_ + requests, budget_max); }

  double budget_ = 0;
  instant refilled_at_{};
};

}  // namespace bulwark::fronts
