// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/intrusive_ptr.hpp>
#include <caf/ref_counted.hpp>
#include <type_traits>
#include <utility>

#include "bulwark/actors/untyped_task.hpp"

namespace bulwark::detail {

template <class Signature>
class shared_function;

/// Holds a function that all copies share, and calls it as a constant. For each lambda, a compiler generates
/// a third of the code that std::function needs.
template <class Result, class... Parameters>
class shared_function<Result(Parameters...)> {
 public:
  template <class Function>
  [[nodiscard]] static shared_function of(Function function) {
    return shared_function{new holder<Function>{function}};
  }

  Result operator()(Parameters... arguments) const {
    if constexpr (std::is_same_v<Result, untyped_task>)
      return body_->call(arguments...).keeping(*body_);
    else
      return body_->call(arguments...);
  }

 private:
  struct body : caf::ref_counted {
    virtual Result call(Parameters... arguments) const = 0;
  };

  template <class Function>
  struct holder final : body {
    explicit holder(Function& source) : function{static_cast<Function&&>(source)} {}
    Result call(Parameters... arguments) const override { return function(arguments...); }

    const Function function;
  };

  explicit shared_function(const body* owned) : body_{owned, false} {}

  caf::intrusive_ptr<const body> body_;
};

}  // namespace bulwark::detail
