// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gtest/gtest.h>
#include <any>
#include <caf/deep_to_string.hpp>
#include <concepts>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/actors/later.hpp"
#include "bulwark/testkit/call_result.hpp"

namespace bulwark::testkit {

namespace detail {

struct recorded_operation {
  std::shared_ptr<const call_record> call;
  /// Applies the request to the model, and returns false if the call got a different answer.
  std::function<bool(std::any& model)> apply;
  std::function<std::string()> describe;
};

using model_equality = bool (*)(const std::any&, const std::any&);

[[nodiscard]] testing::AssertionResult check_linearizable(const std::vector<recorded_operation>& operations,
                                                          const std::any& initial, model_equality are_equal);

}  // namespace detail

/// Checks that concurrent calls behaved as if each had taken effect at one moment between its start and its
/// end. The model is a sequential implementation with one `apply` function for each request:
///
///     struct counter {
///       int total = 0;
///       int apply(const add& request) { return total += request.pieces; }
///       bool operator==(const counter&) const = default;
///     };
///
/// A call that is pending or has an unknown outcome may have taken effect at any time after its start, or
/// never. A call with any other error must have had no effect.
template <std::equality_comparable Model>
class history {
 public:
  explicit history(Model initial = {}) : initial_{std::move(initial)} {}

  /// Records a call of test_cluster::start() or test_node::start(), and the request that it stands for.
  template <class Request, class Answer>
  void record(const Request& request, const call_handle<Answer>& call) {
    const auto apply = [request, call](std::any& state) {
      auto& model = std::any_cast<Model&>(state);
      if constexpr (std::same_as<Answer, done>) {
        model.apply(request);
        return true;
      } else {
        const auto expected = model.apply(request);
        return !call->value || *call->value == expected;
      }
    };
    const auto describe = [request, call] {
      auto text = caf::deep_to_string(request);
      if constexpr (!std::same_as<Answer, done>)
        if (call->value) text += " -> " + caf::deep_to_string(*call->value);
      return text;
    };
    operations_.push_back({call, apply, describe});
  }

  /// Use it as `EXPECT_TRUE(calls.is_linearizable())`. A failure lists the calls that cannot be explained.
  [[nodiscard]] testing::AssertionResult is_linearizable() const {
    return detail::check_linearizable(operations_, initial_, [](const std::any& left, const std::any& right) {
      return std::any_cast<const Model&>(left) == std::any_cast<const Model&>(right);
    });
  }

 private:
  Model initial_;
  std::vector<detail::recorded_operation> operations_;
};

}  // namespace bulwark::testkit
