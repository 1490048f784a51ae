// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/behavior.hpp>
#include <functional>
#include <tuple>
#include <type_traits>
#include <utility>

#include "bulwark/actors/ask.hpp"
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
template <class Result, class... Words>
struct handler_facts<std::function<Result(Words...)>> {
  using message = last_word<std::decay_t<Words>...>;
  using returned = typename brought<Result>::type;
  static constexpr bool is_declared = declared<returned, std::decay_t<Words>...>;
  static constexpr bool answers_as_named = !requires { typename message::answer; }
  || std::is_same_v<bulwark::answer_to<message>, returned> || std::is_same_v<returned, caf::error>;
};
template <class Handler>
using signature_of = decltype(std::function{std::declval<Handler>()});

template <class... Handlers>
concept all_declared = (handler_facts<signature_of<Handlers>>::is_declared && ...);
template <class... Handlers>
concept all_answer_as_named = (handler_facts<signature_of<Handlers>>::answers_as_named && ...);

/// Has it answer the request that the actor is at.
template <class T>
caf::delegated<caf::message> answer_with(service_actor* self, const later<T>& what) {
  const auto around = for_present_request(self);
  what.start(around, [promise = reply_promise{self}](caf::expected<T> got) mutable {
    if (!got)
      promise.deliver(std::move(got.error()));
    else if constexpr (std::is_same_v<T, done>)
      promise.deliver(caf::unit);
    else
      promise.deliver(std::move(*got));
  });
  return reply_promise::later();
}

template <class Handler, class Result, class... Words>
auto answering(service_actor* self, Handler handler, std::function<Result(Words...)>*) {
  if constexpr (is_later<Result>)
    return [self, handler](Words... words) mutable {
      return answer_with(self, handler(std::forward<Words>(words)...));
    };
  else
    return handler;
}

}  // namespace detail

/// A behaviour whose handlers may return a later<>, and are checked when they are compiled: each takes
/// declared messages, and returns what those name as their `answer`.
///
///     return handlers(self, [=](const order& what) {
///       return ask(pricers, 5s, quote{what.pieces}).then([](int cents) { return receipt{cents}; });
///     });
template <class... Handlers>
[[nodiscard]] caf::behavior handlers(service_actor* self, Handlers... each) {
  return {detail::answering(self, each, static_cast<detail::signature_of<Handlers>*>(nullptr))...};
}

template <class... Handlers>
requires(!detail::all_declared<Handlers...>) [[gnu::unavailable(
    "what a handler takes or returns is not declared: name it in BULWARK_MESSAGES")]] caf::behavior
    handlers(service_actor* self, Handlers... each);

template <class... Handlers>
requires(detail::all_declared<Handlers...> && !detail::all_answer_as_named<Handlers...>)
    [[gnu::unavailable("a handler returns another type than its message names as `answer`")]] caf::behavior
    handlers(service_actor* self, Handlers... each);

}  // namespace bulwark
