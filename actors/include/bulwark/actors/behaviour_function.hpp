// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/behavior.hpp>
#include <cstddef>
#include <functional>
#include <tuple>
#include <type_traits>
#include <utility>

namespace bulwark {
class services;
}

/// Lets a lambda stand where a pointer to a behaviour is expected: the lambda becomes the first argument of a
/// function that calls it.
namespace bulwark::detail {

template <class Function>
concept behaviour_function = std::is_class_v<Function> && requires(Function function) {
  std::function{function};
};

template <class Function, class Signature = decltype(std::function{std::declval<Function>()})>
struct behaviour_caller;

template <class Function, class Result, class Self, class... Parameters>
struct behaviour_caller<Function, std::function<Result(Self*, Parameters...)>> {
  static_assert(std::is_invocable_v<const Function&, Self*, Parameters...>,
                "a behaviour cannot be a mutable lambda; keep what changes in the actor's state");

  static caf::behavior call(Self* self, const Function& function, Parameters... arguments) {
    return function(self, std::forward<Parameters>(arguments)...);
  }
};

template <class Function>
inline constexpr auto pointer_to_call = &behaviour_caller<Function>::call;

/// This is true if `Count` arguments fill the parameters, except perhaps for the node's services at the end.
template <std::size_t Count, class... Parameters>
inline constexpr bool arguments_fit =
    sizeof...(Parameters) == Count ||
    (sizeof...(Parameters) == Count + 1 &&
     std::is_convertible_v<const services&,
                           std::tuple_element_t<sizeof...(Parameters), std::tuple<int, Parameters...>>>);

}  // namespace bulwark::detail
