// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/later.hpp"

namespace bulwark {

namespace detail {

template <class Message>
struct answer_to {
  using type = done;
};
template <class Message>
requires requires { typename Message::answer; }
struct answer_to<Message> : brought<typename Message::answer> {};

template <class... Types>
concept declared = ((sendable<Types> || std::is_same_v<Types, done>)&&...);

template <class... Words>
using last_word = std::tuple_element_t<sizeof...(Words), std::tuple<done, Words...>>;

template <class Given, class... Words>
using answer_awaited =
    std::conditional_t<std::is_void_v<Given>, typename answer_to<last_word<Words...>>::type, Given>;

/// How long the next step may wait; an error if it is not to be taken any more.
[[nodiscard]] caf::expected<duration> time_for_step(const asking& around, duration limit);

/// Of the request that the actor sends next, and for which it waits so long.
[[nodiscard]] request_context_registration note_next_request(const asking& around, duration limit);

/// On behalf of whoever has sent the message that the actor is at.
[[nodiscard]] asking for_present_request(service_actor* self);

template <class Answer>
later<Answer> ask_with(caf::expected<caf::actor> whom, duration limit, const caf::message& what) {
  if (!whom) return std::move(whom.error());
  using taker = typename later<Answer>::taker;
  return later<Answer>{[to = *whom, limit, what](const asking& around, taker take) {
    auto left = time_for_step(around, limit);
    if (!left) return take(std::move(left.error()));
    const auto open = std::make_shared<std::pair<taker, request_context_registration>>(
        std::move(take), note_next_request(around, *left));
    const auto fail = [open](caf::error& why) {
      if (why == caf::sec::request_timeout) open->second.give_up();
      open->first(std::move(why));
    };
    auto sent = around.self->request(to, *left, what);
    if constexpr (std::is_same_v<Answer, done>)
      sent.then([open] { open->first(done{}); }, fail);
    else
      sent.then([open](Answer& value) { open->first(std::move(value)); }, fail);
  }};
}

/// The values of several that run side by side.
template <class Values>
struct gathering : std::enable_shared_from_this<gathering<Values>> {
  gathering(Values room, std::size_t count, bool changes, typename later<Values>::taker whole)
      : values{std::move(room)}, open{count}, may_change{changes}, take{std::move(whole)} {}

  /// `put(values, value)`. Nothing is started once one has failed.
  template <class T, class Put>
  void start(const asking& around, const later<T>& one, Put put) {
    if (!take) return;
    one.start(around, [this, held = this->shared_from_this(), put](caf::expected<T> got) {
      if (!take) return;
      if (!got) return std::exchange(take, nullptr)(may_change ? after_a_change(got.error()) : got.error());
      put(values, std::move(*got));
      if (--open == 0) take(std::move(values));
    });
  }

  Values values;
  std::size_t open;
  bool may_change;
  typename later<Values>::taker take;
};

/// Of two errors of the same request, the one that leaves most in doubt; else the later.
[[nodiscard]] caf::error graver_of(caf::error earlier, caf::error latest);

}  // namespace detail

// The library compiles ask() and later<> once for the usual answer types. `linkage` is `extern` or empty.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are a keyword and a type
#define BULWARK_DETAIL_ANSWER(linkage, Type)                                               \
  linkage template later<Type>::later(recipe, bool);                                       \
  linkage template later<Type>::later(caf::expected<Type>);                                \
  linkage template later<Type>::taker later<Type>::behind(bool, taker);                    \
  linkage template later<Type> detail::ask_with<Type>(caf::expected<caf::actor>, duration, \
                                                      const caf::message&);
// NOLINTEND(bugprone-macro-parentheses)
#define BULWARK_DETAIL_COMMON_ANSWERS(linkage) \
  BULWARK_DETAIL_ANSWER(linkage, done)         \
  BULWARK_DETAIL_ANSWER(linkage, bool)         \
  BULWARK_DETAIL_ANSWER(linkage, int)          \
  BULWARK_DETAIL_ANSWER(linkage, std::int64_t) \
  BULWARK_DETAIL_ANSWER(linkage, std::string)

BULWARK_DETAIL_COMMON_ANSWERS(extern)

/// What a message says of itself by `using answer = ...;`, or else `done`.
template <class Message>
using answer_to = typename detail::answer_to<Message>::type;

/// A request and its answer, which is of the type that the last word names; `ask<int>(...)` for those that
/// name none. `whom` may be what services::whereis() or router() returns.
template <class Answer = void, class... Words>
auto ask(caf::expected<caf::actor> whom, duration limit, Words... words) {
  return detail::ask_with<detail::answer_awaited<Answer, Words...>>(std::move(whom), limit,
                                                                    caf::make_message(std::move(words)...));
}

// Unlike a static_assert, an overload that is unavailable is reported at the caller's line, and first.
// NOLINTBEGIN(performance-unnecessary-value-param): the parameters are those of the other overload
template <class Answer = void, class... Words>
requires(!detail::declared<detail::answer_awaited<Answer, Words...>, Words...>)
    [[gnu::unavailable("the message or its answer is not declared: name it in BULWARK_MESSAGES")]] auto ask(
        caf::expected<caf::actor>, duration, Words...) {
  return later<detail::answer_awaited<Answer, Words...>>{caf::error{}};
}
// NOLINTEND(performance-unnecessary-value-param)

/// All at once. Their values in their order, or the first error; the others are not called back then.
template <class T>
later<std::vector<T>> when_all(std::vector<later<T>> all) {
  using whole = later<std::vector<T>>;
  if (all.empty()) return std::vector<T>{};
  const bool may_change = std::ranges::any_of(all, &later<T>::may_change);
  auto start_all = [all = std::move(all), may_change](const asking& around, typename whole::taker take) {
    const auto so_far = std::make_shared<detail::gathering<std::vector<T>>>(
        std::vector<T>(all.size()), all.size(), may_change, std::move(take));
    for (std::size_t at = 0; at < all.size(); ++at)
      so_far->start(around, all[at], [at](std::vector<T>& values, T one) { values[at] = std::move(one); });
  };
  return whole{std::move(start_all), may_change};
}

/// The same for answers of several types; then() takes one parameter for each.
template <class... Each>
later<std::tuple<Each...>> when_all(later<Each>... each) {
  using values = std::tuple<Each...>;
  const bool may_change = (each.may_change() || ...);
  auto start_all = [each..., may_change](const asking& around, typename later<values>::taker take) {
    const auto so_far =
        std::make_shared<detail::gathering<values>>(values{}, sizeof...(Each), may_change, std::move(take));
    const auto start_one = [&]<class T>(const later<T>& one, T& place) {
      so_far->start(around, one, [&place](values&, T got) { place = std::move(got); });
    };
    std::apply([&](auto&... places) { (start_one(each, places), ...); }, so_far->values);
  };
  return later<values>{std::move(start_all), may_change};
}

/// All at once. The first value that comes; an error only if all fail.
template <class T>
later<T> when_first(std::vector<later<T>> all) {
  if (all.empty()) return caf::make_error(caf::sec::invalid_argument, std::string{"when_first() got none"});
  const bool may_change = std::ranges::any_of(all, &later<T>::may_change);
  struct race {
    std::size_t open;
    std::optional<typename later<T>::taker> take;
    caf::error why{};
  };
  auto start_all = [all = std::move(all)](const asking& around, typename later<T>::taker take) {
    const auto so_far = std::make_shared<race>(race{all.size(), std::move(take)});
    for (auto one = all.begin(); one != all.end() && so_far->take; ++one)
      one->start(around, [so_far](caf::expected<T> got) {
        if (!so_far->take) return;
        if (got) return (*std::exchange(so_far->take, std::nullopt))(std::move(got));
        so_far->why = detail::graver_of(std::move(so_far->why), std::move(got.error()));
        if (--so_far->open == 0) (*so_far->take)(so_far->why);
      });
  };
  return later<T>{std::move(start_all), may_change};
}

template <class T, class... More>
later<T> when_first(later<T> first, More... more) {
  return when_first(std::vector<later<T>>{std::move(first), std::move(more)...});
}

}  // namespace bulwark
