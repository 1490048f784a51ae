// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/history.hpp"

#include <algorithm>
#include <limits>
#include <unordered_map>

#include "bulwark/actors/request_outcome.hpp"

namespace bulwark::testkit {

namespace {

using detail::recorded_operation;

/// Searches depth first for an order of the calls that the model accepts, and skips states that it has seen.
/// See Lowe, "Testing for Linearizability" (2017).
class linearization_search {
 public:
  linearization_search(const std::vector<recorded_operation>& operations, detail::model_equality are_equal)
      : are_equal_{are_equal} {
    for (const auto& operation : operations)
      if (!operation.call->pending() && !operation.call->error) calls_.push_back(&operation);
    // Calls usually take effect in the order of their answers, so that order is tried first.
    std::ranges::sort(calls_, {},
                      [](const recorded_operation* operation) { return operation->call->finished; });
    answered_ = calls_.size();
    for (const auto& operation : operations) {
      const auto& call = *operation.call;
      if (call.pending() || (call.error && outcome_of(*call.error) == request_outcome::unknown))
        calls_.push_back(&operation);
    }
    is_applied_.resize(calls_.size());
  }

  testing::AssertionResult run(const std::any& initial) {
    path_.push_back({initial});
    for (std::size_t steps = 0; !path_.empty(); ++steps) {
      if (path_.back().first_open == answered_) return testing::AssertionSuccess();
      if (steps == steps_max)
        return testing::AssertionFailure()
               << "the search gave up, because too many calls overlap or have an unknown outcome; keep one "
                  "history per key, or run fewer calls at once";
      if (!extend()) backtrack();
    }
    return explain_failure();
  }

 private:
  static constexpr std::size_t steps_max = 2'000'000;

  struct search_state {
    std::any model;
    std::size_t first_open = 0;  ///< The earliest answered call that is not applied.
    std::size_t next_candidate = 0;
    std::size_t applied_call = 0;  ///< The call that led to this state.
  };

  /// Applies the next possible call to the last state. Returns false if there is none.
  bool extend() {
    auto& state = path_.back();
    const auto horizon = calls_[state.first_open]->call->finished;
    while (state.next_candidate < calls_.size()) {
      const auto index = state.next_candidate++;
      if (is_applied_[index] || calls_[index]->call->started > horizon) continue;
      auto model = state.model;
      if (!calls_[index]->apply(model)) continue;
      if (index >= answered_ && are_equal_(model, state.model)) continue;  // It can as well be left out.
      is_applied_[index] = true;
      if (!remember(model)) {
        is_applied_[index] = false;
        continue;
      }
      auto first_open = state.first_open;
      while (first_open < answered_ && is_applied_[first_open]) ++first_open;
      furthest_open_ = std::max(furthest_open_, first_open);
      path_.push_back({std::move(model), first_open, first_open, index});
      return true;
    }
    return false;
  }

  void backtrack() {
    is_applied_[path_.back().applied_call] = false;
    path_.pop_back();
  }

  /// Returns whether the state is new.
  bool remember(const std::any& model) {
    auto& models = visited_[is_applied_];
    if (std::ranges::any_of(models, [&](const std::any& seen) { return are_equal_(seen, model); }))
      return false;
    models.push_back(model);
    return true;
  }

  [[nodiscard]] testing::AssertionResult explain_failure() const {
    constexpr std::size_t earlier_calls_shown = 8;
    const auto& culprit = *calls_[furthest_open_];
    auto result = testing::AssertionFailure();
    result << "the history is not linearizable: no order of the calls explains " << culprit.describe()
           << ". These are the latest calls up to it, with the order of their starts and ends:";
    for (auto index = furthest_open_ - std::min(furthest_open_, earlier_calls_shown); index < calls_.size();
         ++index) {
      const auto& call = *calls_[index]->call;
      if (call.started > culprit.call->finished) continue;
      const auto end = index < answered_ ? std::to_string(call.finished) : "unknown";
      result << "\n  [" << call.started << ", " << end << "] " << calls_[index]->describe();
    }
    return result;
  }

  const detail::model_equality are_equal_;
  std::vector<const recorded_operation*> calls_;  ///< The answered calls come first.
  std::size_t answered_ = 0;
  std::vector<bool> is_applied_;
  std::vector<search_state> path_;
  std::unordered_map<std::vector<bool>, std::vector<std::any>> visited_;
  std::size_t furthest_open_ = 0;
};

}  // namespace

testing::AssertionResult detail::check_linearizable(const std::vector<recorded_operation>& operations,
                                                    const std::any& initial, model_equality are_equal) {
  return linearization_search{operations, are_equal}.run(initial);
}

}  // namespace bulwark::testkit
