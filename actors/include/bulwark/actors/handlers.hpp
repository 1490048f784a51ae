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

/// The compiler names both types above the text.
template <class Message, class Returned>
struct check_answer {
  static constexpr bool value = !requires { typename Message::answer; }
  || std::is_same_v<bulwark::answer_to<Message>, Returned> || std::is_same_v<Returned, caf::error>;
  static_assert(value, "this handler returns another type than its message names as `answer`");
};

/// Has it answer the request that the actor is at.
template <class T>
caf::delegated<caf::message> answer_with(service_actor* self, const later<T>& what) {
  const auto& request = *self->current_mailbox_element();
  const asking around{.self = self, .asker = request.mid.is_request() ? request.sender : nullptr};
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
auto checked_handler(service_actor* self, Handler handler, std::function<Result(Words...)>*) {
  using last = std::tuple_element_t<sizeof...(Words), std::tuple<done, std::decay_t<Words>...>>;
  using returned = typename brought<Result>::type;
  if constexpr (!std::conjunction_v<check_declared<std::decay_t<Words>>..., check_answer<last, returned>,
                                    check_declared<returned>>)
    return [](bool) {};
  else if constexpr (is_later<Result>)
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
  return {detail::checked_handler(self, each, static_cast<decltype(std::function{each})*>(nullptr))...};
}

}  // namespace bulwark
