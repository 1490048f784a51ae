// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>

#include "bulwark/actors/core/backoff.hpp"
#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/actors/trace_scope.hpp"
#include "bulwark/actors/untyped_task.hpp"

namespace bulwark {

/// The value of a later<> whose answer is empty.
struct done {};

/// Identifies on whose behalf a request is made. Each step passes this context to the next.
struct asking {
  service_actor* self = nullptr;
  instant deadline = instant::max();
  /// The parent request, or null. Once it expires or is abandoned, no further requests are sent.
  request_context_ptr above{};
  request_tracing::trace_context trace = request_tracing::current();
  /// If this is set, it turns an exception from a callback of then() or otherwise() into the error of the
  /// task. It is called in a catch block.
  caf::error (*on_exception)() = nullptr;
};

struct retry_options {
  std::uint32_t tries = 5;  ///< The maximum number of attempts, including the first.
  backoff_options delays{.initial = std::chrono::milliseconds{20}, .max = std::chrono::seconds{1}};
  /// Set this if the request is idempotent. It is then retried even if its outcome is unknown.
  bool is_repeatable = false;
  /// If this function returns true for an error, there is no further attempt.
  bool (*is_final)(const caf::error&) = nullptr;
};

template <class T>
class later;

namespace detail {

/// Extracts the value type from a result of type T, later<T>, caf::expected<T> or void.
template <class Result>
struct brought {
  using type = Result;
};
template <class T>
struct brought<later<T>> : brought<T> {};
template <class T>
struct brought<caf::expected<T>> : brought<T> {};
template <>
struct brought<void> : brought<done> {};
template <>
struct brought<const char*> : brought<std::string> {};

template <class T>
concept fixed_size = requires {
  std::tuple_size<T>::value;
};

template <class Function, class... Arguments>
auto call_for_later(Function& function, Arguments&&... arguments) {
  using result = std::invoke_result_t<Function&, Arguments...>;
  using task = later<typename brought<result>::type>;
  if constexpr (std::is_void_v<result>) {
    function(std::forward<Arguments>(arguments)...);
    return task{done{}};
  } else {
    return task{function(std::forward<Arguments>(arguments)...)};
  }
}

/// Calls the function with the value, with the elements of a tuple, or without arguments for `done`.
template <class Function, class T>
auto go_on_with(Function& function, T&& value) {
  if constexpr (std::is_invocable_v<Function&, T>)
    return call_for_later(function, std::forward<T>(value));
  else if constexpr (std::is_same_v<T, done>)
    return call_for_later(function);
  else if constexpr (fixed_size<T>)
    return std::apply([&](auto&... elements) { return call_for_later(function, std::move(elements)...); },
                      value);
  else
    static_assert(sizeof(T) == 0, "the function given to then() does not accept the type of the answer");
}

/// Converts a `not_done` error to `partly_done`. It applies when an earlier step may have changed something.
[[nodiscard]] caf::error after_a_change(caf::error error);

/// Calls `callback` in the actor after the delay.
void wait_then(service_actor* self, duration delay, std::function<void()> callback);

using attempt_callback = std::function<void(const caf::error*)>;
using try_taker = attempt_callback;  ///< Earlier releases used these two names.

/// Yields a value that is known in advance.
template <class T>
class known_value final : public task_recipe {
 public:
  explicit known_value(T& value) : value_(static_cast<T&&>(value)) {}
  void start(const asking&, receiver_ptr receiver) const override {
    T copy(value_);
    receiver->succeed(__builtin_addressof(copy));
  }

 private:
  const T value_;
};

template <class T>
class recipe_of final : public task_recipe {
 public:
  explicit recipe_of(typename later<T>::recipe launch) : launch_{std::move(launch)} {}
  void start(const asking& context, receiver_ptr receiver) const override {
    launch_(context, [receiver = std::move(receiver)](caf::expected<T> outcome) {
      if (outcome)
        receiver->succeed(__builtin_addressof(*outcome));
      else
        receiver->fail(outcome.error());
    });
  }

 private:
  const typename later<T>::recipe launch_;
};

template <class T>
class callback_receiver final : public outcome_receiver {
 public:
  explicit callback_receiver(typename later<T>::taker callback) : callback_{std::move(callback)} {}
  void receive(void* value, caf::error error) override {
    if (value)
      callback_(static_cast<T&&>(*static_cast<T*>(value)));
    else
      callback_(std::move(error));
  }

 private:
  const typename later<T>::taker callback_;
};

template <class Input, class Function>
class step_of final : public task_step {
 public:
  explicit step_of(const Function& function) : function_(function) {}
  [[nodiscard]] task_step* copy() const override { return new step_of{function_}; }
  untyped_task run(void* input) override {
    return go_on_with(function_, static_cast<Input&&>(*static_cast<Input*>(input))).untyped();
  }

 private:
  Function function_;
};

template <class T>
struct [[nodiscard]] task_with_errors {
  untyped_task task;
};

/// Marks the constructor of later<T> that trusts its caller about the type of the values.
struct yielding_its_type {};

}  // namespace detail

/// A lazy future: a task that yields a value or an error. ask() creates one. Nothing is sent until the task
/// is returned from a handler in handlers(), or start() is called. Each start runs the task again. An error
/// skips all then() steps and reaches the requester.
///
/// Threads: All callbacks run in the actor that started the task, and the actor handles other messages in
///          between. An exception from a callback terminates the actor, like an exception from a handler.
template <class T>
class [[nodiscard]] later {
  static_assert(!std::is_void_v<T>, "a future without a value is a later<done>");

 public:
  using value_type = T;
  using taker = std::function<void(caf::expected<T>)>;
  /// Starts the work, and calls the callback exactly once.
  using recipe = std::function<void(const asking&, taker)>;

  explicit later(recipe launch, bool may_change = true);
  // NOLINTBEGIN(google-explicit-constructor): an immediate result converts to a task
  later(caf::expected<T> known) : later{known ? later{std::move(*known)} : later{std::move(known.error())}} {}
  later(caf::error error) : task_{std::move(error)} {}
  later(T value) : task_{new detail::known_value<T>{value}, false} {}
  later(const char* text) requires std::is_same_v<T, std::string> : later{T{text}} {}
  // NOLINTEND(google-explicit-constructor)

  /// Adds a step. `next` receives the value, and returns the next value or another later<>.
  template <class Next>
  auto then(Next next) const {
    using result = decltype(detail::go_on_with(next, std::declval<T>()));
    return result{detail::yielding_its_type{}, task_.then(new detail::step_of<T, Next>{next})};
  }

  /// Handles an error. `fallback` receives the error, and returns a value or another error.
  later otherwise(std::function<later(const caf::error&)> fallback) const {
    return {detail::yielding_its_type{},
            task_.otherwise(new detail::step_of<caf::error, decltype(fallback)>{fallback})};
  }

  /// Retries the task with growing delays, as long as its error shows that it was not executed. See
  /// outcome_of() and retry_options::is_repeatable.
  later retry(const retry_options& options = {}) const {
    return {detail::yielding_its_type{}, task_.retry(options)};
  }

  /// Sets one timeout for all steps together. Each step waits at most for the remaining time.
  later within(duration timeout) const { return {detail::yielding_its_type{}, task_.within(timeout)}; }

  /// Runs all steps even if the requester has exited or has stopped waiting.
  later to_the_end() const { return {detail::yielding_its_type{}, task_.to_the_end()}; }

  /// Declares that the task changes nothing. It is then safe to retry, and a `not_done` error of the next
  /// step applies to the whole chain.
  later reads_only() const { return {detail::yielding_its_type{}, task_.reads_only()}; }
  /// Returns false if the task is known to change nothing.
  [[nodiscard]] bool may_change() const noexcept { return task_.may_change(); }

  /// In a coroutine, `co_await task.as_expected()` yields a caf::expected with the value or the error. A
  /// plain `co_await task` ends the coroutine with the error instead.
  detail::task_with_errors<T> as_expected() const { return {task_}; }

  /// Starts the task where there is no request to answer, such as in the handler of a timer.
  void start(service_actor* self, taker callback) const { start(asking{self}, std::move(callback)); }
  /// Starts the task as a step of another one, with its deadline and its trace.
  void start(const asking& context, taker callback) const;

  // These two are for bulwark's own templates.
  later(detail::yielding_its_type, detail::untyped_task task) : task_{std::move(task)} {}
  [[nodiscard]] const detail::untyped_task& untyped() const noexcept { return task_; }

 private:
  detail::untyped_task task_;
};

// These members are not inline, so that sources can use the library's instantiations (see ask.hpp).

template <class T>
later<T>::later(recipe launch, bool may_change)
    : task_{new detail::recipe_of<T>{std::move(launch)}, may_change} {}

template <class T>
void later<T>::start(const asking& context, taker callback) const {
  task_.start(context, {new detail::callback_receiver<T>{std::move(callback)}, false});
}

/// Returns a task that completes after the delay. It does not block the actor.
later<done> wait_for(duration delay);

}  // namespace bulwark

/// CAF instantiates this trait for the result type of every handler.
template <class T>
struct caf::detail::strip_and_convert<bulwark::later<T>> {
  static_assert(sizeof(T) == 0,
                "a handler that returns a later<> must be wrapped in bulwark::handlers(self, ...)");
  using type = bool;
};
