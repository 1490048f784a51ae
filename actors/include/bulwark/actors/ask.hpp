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

/// The compiler names the type above the text.
template <class T>
struct check_declared {
  static constexpr bool value = sendable<T> || std::is_same_v<T, done>;
  static_assert(value, "this type is not declared as a message: name it in BULWARK_MESSAGES");
};

/// How long the next step may wait; an error if it is not to be taken any more.
[[nodiscard]] caf::expected<duration> time_for_step(const asking& around, duration limit);

template <class Answer>
later<Answer> ask_with(caf::expected<caf::actor> whom, duration limit, const caf::message& what) {
  if (!whom) return std::move(whom.error());
  return later<Answer>{[to = *whom, limit, what](const asking& around, typename later<Answer>::taker take) {
    auto left = time_for_step(around, limit);
    if (!left) return take(std::move(left.error()));
    const auto told = std::make_shared<const decltype(take)>(std::move(take));
    const auto fail = [told](caf::error& why) { (*told)(std::move(why)); };
    if constexpr (std::is_same_v<Answer, done>)
      around.self->request(to, *left, what).then([told] { (*told)(done{}); }, fail);
    else
      around.self->request(to, *left, what).then([told](Answer& value) { (*told)(std::move(value)); }, fail);
  }};
}

/// Of several that ran side by side, and of which one has failed.
template <class Taker>
void fail_all(bool may_change, std::optional<Taker>& take, caf::error why) {
  if (take) (*std::exchange(take, std::nullopt))(may_change ? after_a_change(std::move(why)) : why);
}

/// Of two errors of the same request, the one that leaves most in doubt; else the later.
[[nodiscard]] caf::error graver_of(caf::error earlier, caf::error latest);

}  // namespace detail

/// What a message says of itself by `using answer = ...;`, or else `done`.
template <class Message>
using answer_to = typename detail::answer_to<Message>::type;

/// A request and its answer, which is of the type that the last word names; `ask<int>(...)` for those that
/// name none. `whom` may be what services::whereis() or router() returns.
template <class Answer = void, class... Words>
auto ask(caf::expected<caf::actor> whom, duration limit, Words... words) {
  using last = std::tuple_element_t<sizeof...(Words), std::tuple<done, Words...>>;
  using answer = std::conditional_t<std::is_void_v<Answer>, answer_to<last>, Answer>;
  if constexpr (std::conjunction_v<detail::check_declared<Words>..., detail::check_declared<answer>>)
    return detail::ask_with<answer>(std::move(whom), limit, caf::make_message(std::move(words)...));
  else
    return later<answer>{caf::error{}};
}

/// All at once. Their values in their order, or the first error; the others are not called back then.
template <class T>
later<std::vector<T>> when_all(std::vector<later<T>> all) {
  using whole = later<std::vector<T>>;
  if (all.empty()) return std::vector<T>{};
  const bool may_change = std::ranges::any_of(all, &later<T>::may_change);
  struct gathered {
    std::vector<T> values;
    std::size_t open;
    std::optional<typename whole::taker> take;
  };
  auto start_all = [all = std::move(all), may_change](const asking& around, typename whole::taker take) {
    const auto so_far =
        std::make_shared<gathered>(gathered{std::vector<T>(all.size()), all.size(), std::move(take)});
    for (std::size_t at = 0; at < all.size() && so_far->take; ++at)
      all[at].start(around, [so_far, at, may_change](caf::expected<T> got) {
        if (!got) return detail::fail_all(may_change, so_far->take, std::move(got.error()));
        so_far->values[at] = std::move(*got);
        if (--so_far->open == 0) (*so_far->take)(std::move(so_far->values));
      });
  };
  return whole{std::move(start_all), may_change};
}

/// The same for answers of several types; then() takes one parameter for each.
template <class... Each>
later<std::tuple<Each...>> when_all(later<Each>... each) {
  using values = std::tuple<Each...>;
  const bool may_change = (each.may_change() || ...);
  struct gathered {
    values all;
    std::size_t open;
    std::optional<typename later<values>::taker> take;
  };
  auto start_all = [each..., may_change](const asking& around, typename later<values>::taker take) {
    const auto so_far = std::make_shared<gathered>(gathered{{}, sizeof...(Each), std::move(take)});
    const auto start_one = [&]<class T>(const later<T>& one, T& place) {
      if (!so_far->take) return;
      one.start(around, [so_far, &place, may_change](caf::expected<T> got) {
        if (!got) return detail::fail_all(may_change, so_far->take, std::move(got.error()));
        place = std::move(*got);
        if (--so_far->open == 0) (*so_far->take)(std::move(so_far->all));
      });
    };
    std::apply([&](auto&... places) { (start_one(each, places), ...); }, so_far->all);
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
