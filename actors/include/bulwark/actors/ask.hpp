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

template <class... Arguments>
using last_word = std::tuple_element_t<sizeof...(Arguments), std::tuple<done, Arguments...>>;

template <class Given, class... Arguments>
using answer_awaited =
    std::conditional_t<std::is_void_v<Given>, typename answer_to<last_word<Arguments...>>::type, Given>;

/// Returns how long the next step may wait, or an error if the step must not start.
[[nodiscard]] caf::expected<duration> time_for_step(const asking& context, duration timeout);

/// Registers the context of the next request that the actor sends, with the given timeout.
[[nodiscard]] request_context_registration note_next_request(const asking& context, duration timeout);

/// Returns a context for requests on behalf of the sender of the actor's current message.
[[nodiscard]] asking for_present_request(service_actor* self);

/// Tracks a request from just before it is sent until it ends.
class open_request {
 public:
  virtual ~open_request() = default;
  /// Records the span and the metrics of the request, and returns the trace in which its sender continues.
  virtual request_tracing::trace_context finish(const caf::error& error) = 0;
};
[[nodiscard]] std::unique_ptr<open_request> begin_request(const asking& context, const caf::actor& receiver,
                                                          duration timeout);

template <class Answer>
later<Answer> ask_with(caf::expected<caf::actor> receiver, duration timeout, const caf::message& request) {
  if (!receiver) return std::move(receiver.error());
  using taker = typename later<Answer>::taker;
  return later<Answer>{[target = *receiver, timeout, request](const asking& context, taker callback) {
    auto remaining = time_for_step(context, timeout);
    if (!remaining) return callback(std::move(remaining.error()));
    const auto pending = std::make_shared<std::pair<taker, std::unique_ptr<open_request>>>(
        std::move(callback), begin_request(context, target, *remaining));
    const auto finish = [pending](caf::expected<Answer> result) {
      const request_tracing::scope traced{pending->second->finish(result ? caf::error{} : result.error())};
      pending->first(std::move(result));
    };
    const auto fail = [finish](caf::error& error) { finish(std::move(error)); };
    auto response = context.self->request(target, *remaining, request);
    if constexpr (std::is_same_v<Answer, done>)
      response.then([finish] { finish(done{}); }, fail);
    else
      response.then([finish](Answer& value) { finish(std::move(value)); }, fail);
  }};
}

/// Collects the values of concurrent tasks.
template <class Values>
struct gathering : std::enable_shared_from_this<gathering<Values>> {
  gathering(Values initial, std::size_t count, bool changes, typename later<Values>::taker callback)
      : values{std::move(initial)}, open{count}, may_change{changes}, take{std::move(callback)} {}

  /// Starts a task unless another has already failed. Its value is passed to `store(values, value)`.
  template <class T, class Store>
  void start(const asking& context, const later<T>& task, Store store) {
    if (!take) return;
    task.start(context, [this, keep_alive = this->shared_from_this(), store](caf::expected<T> result) {
      if (!take) return;
      if (!result)
        return std::exchange(take, nullptr)(may_change ? after_a_change(result.error()) : result.error());
      store(values, std::move(*result));
      if (--open == 0) take(std::move(values));
    });
  }

  Values values;
  std::size_t open;
  bool may_change;
  typename later<Values>::taker take;
};

/// Chooses between two errors of the same request. Returns `earlier` if only that leaves the outcome unknown,
/// and otherwise `latest`.
[[nodiscard]] caf::error graver_of(caf::error earlier, caf::error latest);

}  // namespace detail

// The library compiles ask() and later<> once for the usual answer types. `linkage` is `extern` or empty.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are a keyword and a type
#define BULWARK_DETAIL_ANSWER(linkage, Type)                                               \
  linkage template later<Type>::later(recipe, bool);                                       \
  linkage template later<Type>::later(caf::expected<Type>);                                \
  linkage template later<Type>::taker later<Type>::wrap_after_change(bool, taker);         \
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

/// The type that a message declares with `using answer = ...;`, or `done` if it declares none.
template <class Message>
using answer_to = typename detail::answer_to<Message>::type;

/// Creates a request. Its result has the `answer` type of the last argument. Write `ask<int>(...)` for a
/// message that declares no such type. `receiver` may be the result of services::whereis() or router().
template <class Answer = void, class... Arguments>
auto ask(caf::expected<caf::actor> receiver, duration timeout, Arguments... arguments) {
  return detail::ask_with<detail::answer_awaited<Answer, Arguments...>>(
      std::move(receiver), timeout, caf::make_message(std::move(arguments)...));
}

// Unlike a static_assert, an overload that is unavailable is reported at the caller's line, and first.
// NOLINTBEGIN(performance-unnecessary-value-param): the parameters are those of the other overload
template <class Answer = void, class... Arguments>
requires(!detail::declared<detail::answer_awaited<Answer, Arguments...>, Arguments...>)
    [[gnu::unavailable("the message or its answer is not declared: name it in BULWARK_MESSAGES")]] auto ask(
        caf::expected<caf::actor>, duration, Arguments...) {
  return later<detail::answer_awaited<Answer, Arguments...>>{caf::error{}};
}
// NOLINTEND(performance-unnecessary-value-param)

/// Runs all tasks concurrently. Yields their values in order, or the first error. An error does not cancel
/// the tasks that have already started.
template <class T>
later<std::vector<T>> when_all(std::vector<later<T>> tasks) {
  using combined = later<std::vector<T>>;
  if (tasks.empty()) return std::vector<T>{};
  const bool may_change = std::ranges::any_of(tasks, &later<T>::may_change);
  auto start_all = [tasks = std::move(tasks), may_change](const asking& context,
                                                          typename combined::taker callback) {
    const auto state = std::make_shared<detail::gathering<std::vector<T>>>(
        std::vector<T>(tasks.size()), tasks.size(), may_change, std::move(callback));
    for (std::size_t index = 0; index < tasks.size(); ++index)
      state->start(context, tasks[index],
                   [index](std::vector<T>& values, T value) { values[index] = std::move(value); });
  };
  return combined{std::move(start_all), may_change};
}

/// Does the same for tasks of different types. The function passed to then() takes one parameter per task.
template <class... Types>
later<std::tuple<Types...>> when_all(later<Types>... tasks) {
  using values = std::tuple<Types...>;
  const bool may_change = (tasks.may_change() || ...);
  auto start_all = [tasks..., may_change](const asking& context, typename later<values>::taker callback) {
    const auto state = std::make_shared<detail::gathering<values>>(values{}, sizeof...(Types), may_change,
                                                                   std::move(callback));
    const auto start_task = [&]<class T>(const later<T>& task, T& slot) {
      state->start(context, task, [&slot](values&, T value) { slot = std::move(value); });
    };
    std::apply([&](auto&... slots) { (start_task(tasks, slots), ...); }, state->values);
  };
  return later<values>{std::move(start_all), may_change};
}

/// Runs all tasks concurrently and yields the first value. It fails only if all tasks fail.
template <class T>
later<T> when_first(std::vector<later<T>> tasks) {
  if (tasks.empty())
    return caf::make_error(caf::sec::invalid_argument, std::string{"when_first() needs at least one task"});
  const bool may_change = std::ranges::any_of(tasks, &later<T>::may_change);
  struct race {
    std::size_t pending;
    std::optional<typename later<T>::taker> callback;
    caf::error error{};
  };
  auto start_all = [tasks = std::move(tasks)](const asking& context, typename later<T>::taker callback) {
    const auto state = std::make_shared<race>(race{tasks.size(), std::move(callback)});
    for (auto task = tasks.begin(); task != tasks.end() && state->callback; ++task)
      task->start(context, [state](caf::expected<T> result) {
        if (!state->callback) return;
        if (result) return (*std::exchange(state->callback, std::nullopt))(std::move(result));
        state->error = detail::graver_of(std::move(state->error), std::move(result.error()));
        if (--state->pending == 0) (*state->callback)(state->error);
      });
  };
  return later<T>{std::move(start_all), may_change};
}

template <class T, class... More>
later<T> when_first(later<T> first, More... more) {
  return when_first(std::vector<later<T>>{std::move(first), std::move(more)...});
}

}  // namespace bulwark
