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

/// Sends a request, and passes its response to the receiver.
using request_function = void (*)(service_actor* self, const caf::actor& target, duration timeout,
                                  const caf::message& request, const receiver_ptr& receiver);

struct error_handler {
  void operator()(caf::error& error) const { receiver->fail(error); }
  receiver_ptr receiver;
};

template <class Answer>
void request_answer(service_actor* self, const caf::actor& target, duration timeout,
                    const caf::message& request, const receiver_ptr& receiver) {
  auto response = self->request(target, timeout, request);
  if constexpr (std::is_same_v<Answer, done>) {
    const auto take = [receiver] {
      done value;
      receiver->succeed(&value);
    };
    response.then(take, error_handler{receiver});
  } else {
    response.then([receiver](Answer& value) { receiver->succeed(__builtin_addressof(value)); },
                  error_handler{receiver});
  }
}

[[nodiscard]] untyped_task untyped_ask(caf::expected<caf::actor> receiver, duration timeout,
                                       const caf::message& request, request_function send);

template <class Answer>
later<Answer> ask_with(caf::expected<caf::actor> receiver, duration timeout, const caf::message& request) {
  return {yielding_its_type{}, untyped_ask(std::move(receiver), timeout, request, request_answer<Answer>)};
}

template <class... Values>
caf::message message_from_all(Values&... values) {
  if constexpr (sizeof...(Values) == 1)
    return message_from(values...);
  else
    return caf::make_message(std::move(values)...);
}

template <class T>
std::vector<untyped_task> without_types(const std::vector<later<T>>& tasks) {
  std::vector<untyped_task> result;
  result.reserve(tasks.size());
  for (const auto& task : tasks) result.push_back(task.untyped());
  return result;
}

template <class T>
inline constexpr value_collection list_collection{
    [](std::size_t count) -> void* { return new std::vector<T>(count); },
    [](void* list, std::size_t index, void* value) {
      (*static_cast<std::vector<T>*>(list))[index] = std::move(*static_cast<T*>(value));
    },
    [](void* list) { delete static_cast<std::vector<T>*>(list); }};

template <class... Types>
void store_in_tuple(void* tuple, std::size_t index, void* value) {
  std::size_t position = 0;
  [[maybe_unused]] const auto store = [&]<class T>(T& element) {
    if (position++ == index) element = std::move(*static_cast<T*>(value));
  };
  std::apply([&](auto&... elements) { (store(elements), ...); }, *static_cast<std::tuple<Types...>*>(tuple));
}

template <class... Types>
inline constexpr value_collection tuple_collection{
    [](std::size_t) -> void* { return new std::tuple<Types...>{}; }, store_in_tuple<Types...>,
    [](void* tuple) { delete static_cast<std::tuple<Types...>*>(tuple); }};

/// Chooses between two errors of the same request. Returns `earlier` if only that leaves the outcome unknown,
/// and otherwise `latest`.
[[nodiscard]] caf::error graver_of(caf::error earlier, caf::error latest);

}  // namespace detail

// The library compiles ask() and later<> once for the usual answer types. `linkage` is `extern` or empty.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are a keyword and a type
#define BULWARK_DETAIL_ANSWER(linkage, Type)                                                      \
  linkage template later<Type>::later(recipe, bool);                                              \
  linkage template void later<Type>::start(const asking&, taker) const;                           \
  linkage template void detail::request_answer<Type>(service_actor*, const caf::actor&, duration, \
                                                     const caf::message&, const detail::receiver_ptr&);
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
      std::move(receiver), timeout, detail::message_from_all(arguments...));
}

// Unlike a static_assert, an overload that is unavailable is reported at the caller's line, and first.
// NOLINTBEGIN(performance-unnecessary-value-param): the parameters are those of the other overload
template <class Answer = void, class... Arguments>
requires(!detail::declared<detail::answer_awaited<Answer, Arguments...>, Arguments...>)
    __attribute__((unavailable("the message or its answer is not declared: name it in "
                               "BULWARK_MESSAGES"))) auto ask(caf::expected<caf::actor>, duration,
                                                              Arguments...) {
  return later<detail::answer_awaited<Answer, Arguments...>>{caf::error{}};
}
// NOLINTEND(performance-unnecessary-value-param)

/// Runs all tasks concurrently. Yields their values in order, or the first error. An error does not cancel
/// the tasks that have already started.
template <class T>
later<std::vector<T>> when_all(std::vector<later<T>> tasks) {
  return {detail::yielding_its_type{},
          detail::untyped_task::all_of(detail::without_types(tasks), detail::list_collection<T>)};
}

/// Does the same for tasks of different types. The function passed to then() takes one parameter per task.
template <class... Types>
later<std::tuple<Types...>> when_all(later<Types>... tasks) {
  return {detail::yielding_its_type{},
          detail::untyped_task::all_of({tasks.untyped()...}, detail::tuple_collection<Types...>)};
}

/// Runs all tasks concurrently and yields the first value. It fails only if all tasks fail.
template <class T>
later<T> when_first(std::vector<later<T>> tasks) {
  return {detail::yielding_its_type{}, detail::untyped_task::first_of(detail::without_types(tasks))};
}

/// Does the same for tasks that are listed one by one.
template <class T, class... More>
later<T> when_first(later<T> first, More... more) {
  return when_first(std::vector<later<T>>{std::move(first), std::move(more)...});
}

}  // namespace bulwark
