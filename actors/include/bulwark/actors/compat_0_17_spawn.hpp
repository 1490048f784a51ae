// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/behavior.hpp>
#include <caf/detail/init_fun_factory.hpp>
#include <memory>
#include <tuple>
#include <utility>

namespace caf::detail {

/// Starts an actor from a function without arguments, as in `spawn(counter)`.
///
/// CAF 0.17 represents the missing arguments by a null pointer, and dereferences it. The assertions of the
/// C++ library then abort the process, and GCC turns them on in every unoptimized build.
template <class Base, class Function, bool ReturnsBehavior, bool TakesSelf>
class init_fun_factory_helper<Base, Function, std::shared_ptr<std::tuple<>>, ReturnsBehavior, TakesSelf> final
    : public init_fun_factory_helper_base {
 public:
  init_fun_factory_helper(Function function, std::shared_ptr<std::tuple<>> arguments)
      : function_(std::move(function)), arguments_(std::move(arguments)) {}

  behavior operator()(local_actor* self) final {
    if (hook_ != nullptr) hook_(self);
    if constexpr (ReturnsBehavior) {
      auto result = call(self);
      return std::move(result.unbox());
    } else {
      call(self);
      return {};
    }
  }

 private:
  decltype(auto) call([[maybe_unused]] local_actor* self) {
    if constexpr (TakesSelf)
      return function_(static_cast<Base*>(self));
    else
      return function_();
  }

  // The layout must stay that of CAF's class, because the linker may mix in code of sources that use it.
  Function function_;
  std::shared_ptr<std::tuple<>> arguments_;
};

}  // namespace caf::detail
