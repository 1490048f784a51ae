// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/behavior.hpp>
#include <functional>
#include <tuple>
#include <type_traits>
#include <utility>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/coroutine.hpp"
#include "bulwark/actors/later.hpp"
#include "bulwark/actors/reply_promise.hpp"

namespace bulwark {

namespace detail {

template <class Result>
inline constexpr bool is_later = false;
template <class T>
inline constexpr bool is_later<later<T>> = true;

template <class Signature>
struct handler_facts;
template <class Result, class... Arguments>
struct handler_facts<std::function<Result(Arguments...)>> {
  using message = last_word<std::decay_t<Arguments>...>;
  using returned = typename brought<Result>::type;
  static constexpr bool is_declared = declared<returned, std::decay_t<Arguments>...>;
  static constexpr bool answers_as_named = !requires { typename message::answer; }
  || std::is_same_v<bulwark::answer_to<message>, returned> || std::is_same_v<returned, caf::error>;
};
template <class Handler>
using signature_of = decltype(std::function{std::declval<Handler>()});

template <class... Handlers>
concept all_declared = (handler_facts<signature_of<Handlers>>::is_declared && ...);
template <class... Handlers>
concept all_answer_as_named = (handler_facts<signature_of<Handlers>>::answers_as_named && ...);

template <class T>
caf::message reply_from(void* value) {
  return message_from(*static_cast<T*>(value));
}

/// Starts the task, and answers the actor's current request with its result. Without `to_reply`, the reply is
/// empty.
caf::delegated<caf::message> answer_with(service_actor* self, const untyped_task& task,
                                         caf::message (*to_reply)(void*));

template <class T>
caf::delegated<caf::message> answer_with(service_actor* self, const later<T>& task) {
  if constexpr (std::is_same_v<T, done> || std::is_same_v<T, caf::unit_t>)
    return answer_with(self, task.untyped(), nullptr);
  else
    return answer_with(self, task.untyped(), reply_from<T>);
}

/// A coroutine refers to its handler, and may outlive the behaviour, as after become().
template <class Handler>
struct kept_handler final : caf::ref_counted {
  explicit kept_handler(Handler& source) : function{static_cast<Handler&&>(source)} {}
  Handler function;
};

template <class Handler, class Result, class... Arguments>
auto answering(service_actor* self, Handler handler, std::function<Result(Arguments...)>*) {
  if constexpr (is_later<Result>)  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): see below
    return [self, kept = caf::intrusive_ptr<caf::ref_counted>{new kept_handler<Handler>{handler}, false}](
               Arguments... arguments) {
      auto& function = static_cast<kept_handler<Handler>&>(*kept).function;
      const auto task = function(std::forward<Arguments>(arguments)...).untyped().keeping(*kept);
      return answer_with(self, Result{yielding_its_type{}, task});
    };
  else if constexpr (plain_message<Result>)
    return [handler](Arguments... arguments) mutable {
      auto reply = handler(std::forward<Arguments>(arguments)...);
      return message_from(reply);
    };
  else
    return handler;
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the analyzer does not see that the capture owns it

}  // namespace detail

/// Creates a behaviour whose handlers may return a later<>. It checks at compile time that each handler takes
/// declared messages and returns their `answer` type.
///
///     return handlers(self, [=](const order& request) {
///       return ask(pricers, 5s, quote{request.pieces}).then([](int cents) { return receipt{cents}; });
///     });
template <class... Handlers>
[[nodiscard]] caf::behavior handlers(service_actor* self, Handlers... functions) {
  return {detail::answering(self, functions, static_cast<detail::signature_of<Handlers>*>(nullptr))...};
}

template <class... Handlers>
requires(!detail::all_declared<Handlers...>) __attribute__((unavailable(
    "a handler's parameter or result type is not declared: name it in BULWARK_MESSAGES"))) caf::behavior
    handlers(service_actor* self, Handlers... functions);

template <class... Handlers>
requires(detail::all_declared<Handlers...> && !detail::all_answer_as_named<Handlers...>)
    __attribute__((unavailable("a handler's result type differs from the `answer` type of its message")))
    caf::behavior handlers(service_actor* self, Handlers... functions);

}  // namespace bulwark
