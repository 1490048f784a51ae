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

/// Calls a function that returns the next task of a chain, in the chain's trace.
template <class Function>
auto next_task(const asking& context, Function function) -> decltype(function()) {
  const request_tracing::scope traced{context.trace};
  try {
    return function();
  } catch (...) {
    if (!context.on_exception) throw;
    return context.on_exception();
  }
}

/// Converts a `not_done` error to `partly_done`. It applies when an earlier step may have changed something.
[[nodiscard]] caf::error after_a_change(caf::error error);

/// Calls `callback` in the actor after the delay.
void wait_then(service_actor* self, duration delay, std::function<void()> callback);

/// Receives the error of an attempt, or null if the attempt succeeded.
using attempt_callback = std::function<void(const caf::error*)>;
using try_taker = attempt_callback;  ///< Release 0.2.0 used this name.
/// Repeats `attempt` until it succeeds. If no further retry is allowed, `give_up` receives the error.
void try_until_done(const asking& context, const retry_options& options,
                    std::function<void(attempt_callback)> attempt, std::function<void(caf::error)> give_up);

}  // namespace detail

/// A lazy future: a task that yields a value or an error. ask() creates one. Nothing is sent until the task
/// is returned from a handler in handlers(), or start() is called. Each start runs the task again. An error
/// skips all then() steps and reaches the requester.
///
/// Threads: All callbacks run in the actor that started the task, and the actor handles other messages in
///          between. An exception from a callback terminates the actor, like an exception from a handler.
template <class T>
class [[nodiscard]] later {
 public:
  using value_type = T;
  using taker = std::function<void(caf::expected<T>)>;
  /// Starts the work, and calls the callback exactly once.
  using recipe = std::function<void(const asking&, taker)>;

  explicit later(recipe launch, bool may_change = true);
  // NOLINTBEGIN(google-explicit-constructor): an immediate result converts to a task
  later(caf::expected<T> known);
  later(caf::error error) : later{caf::expected<T>{std::move(error)}} {}
  later(T value) : later{caf::expected<T>{std::move(value)}} {}
  later(const char* text) requires std::is_same_v<T, std::string> : later{T{text}} {}
  // NOLINTEND(google-explicit-constructor)

  /// Adds a step. `next` receives the value, and returns the next value or another later<>.
  template <class Next>
  auto then(Next next) const {
    using result = decltype(detail::go_on_with(next, std::declval<T>()));
    auto combined = [first = *this, next](const asking& context, typename result::taker callback) {
      first.start(context, [context, next, callback = std::move(callback),
                            changed = first.may_change_](caf::expected<T> outcome) mutable {
        if (!outcome) return callback(std::move(outcome.error()));
        detail::next_task(context, [&] {
          return detail::go_on_with(next, std::move(*outcome));
        }).start(context, result::wrap_after_change(changed, std::move(callback)));
      });
    };
    return result{std::move(combined)};
  }

  /// Handles an error. `fallback` receives the error, and returns a value or another error.
  later otherwise(std::function<later(const caf::error&)> fallback) const {
    return later{[first = *this, fallback = std::move(fallback)](const asking& context, taker callback) {
      first.start(context, [context, fallback, callback = std::move(callback),
                            changed = first.may_change_](caf::expected<T> outcome) mutable {
        if (outcome) return callback(std::move(outcome));
        const bool is_in_doubt = changed && outcome_of(outcome.error()) == request_outcome::unknown;
        detail::next_task(context, [&] {
          return fallback(outcome.error());
        }).start(context, wrap_after_change(is_in_doubt, std::move(callback)));
      });
    }};
  }

  /// Retries the task with growing delays, as long as its error shows that it was not executed. See
  /// outcome_of() and retry_options::is_repeatable.
  later retry(const retry_options& options = {}) const {
    auto combined = [task = *this, options](const asking& context, const taker& callback) {
      const auto attempt = [task, context, callback](const detail::attempt_callback& report) {
        task.start(context, [report, callback](caf::expected<T> outcome) {
          report(outcome ? nullptr : &outcome.error());
          if (outcome) callback(std::move(outcome));
        });
      };
      auto effective = options;
      effective.is_repeatable = effective.is_repeatable || !task.may_change_;
      detail::try_until_done(context, effective, attempt, callback);
    };
    return later{std::move(combined), may_change_};
  }

  /// Sets one timeout for all steps together. Each step waits at most for the remaining time.
  later within(duration timeout) const {
    return adjusted([timeout](asking& context) {
      const auto now = context.self->clock().now();
      if (timeout < context.deadline - now) context.deadline = now + timeout;
    });
  }

  /// Runs all steps even if the requester has exited or has stopped waiting.
  later to_the_end() const {
    return adjusted([](asking& context) { context.above = nullptr; });
  }

  /// Declares that the task changes nothing. It is then safe to retry, and a `not_done` error of the next
  /// step applies to the whole chain.
  later reads_only() const {
    auto copy = *this;
    copy.may_change_ = false;
    return copy;
  }
  [[nodiscard]] bool may_change() const noexcept { return may_change_; }

  /// Starts the task where there is no request to answer, such as in the handler of a timer.
  void start(service_actor* self, taker callback) const { start(asking{self}, std::move(callback)); }
  void start(const asking& context, taker callback) const { (*launch_)(context, std::move(callback)); }

 private:
  template <class>
  friend class later;

  /// Wraps the callback so that errors pass through after_a_change(), if `follows_change` is set.
  static taker wrap_after_change(bool follows_change, taker callback);

  template <class Change>
  later adjusted(Change change) const {
    auto combined = [launch = launch_, change](asking context, taker callback) {
      change(context);
      (*launch)(context, std::move(callback));
    };
    return later{std::move(combined), may_change_};
  }

  std::shared_ptr<const recipe> launch_;
  bool may_change_;
};

// These members are not inline, so that sources can use the library's instantiations (see ask.hpp).

template <class T>
later<T>::later(recipe launch, bool may_change)
    : launch_{std::make_shared<const recipe>(std::move(launch))}, may_change_{may_change} {}

template <class T>
later<T>::later(caf::expected<T> known)
    : later{[known = std::move(known)](const asking&, const taker& callback) { callback(known); }, false} {}

template <class T>
typename later<T>::taker later<T>::wrap_after_change(bool follows_change, taker callback) {
  if (!follows_change) return callback;
  return [callback = std::move(callback)](caf::expected<T> result) {
    if (result)
      callback(std::move(result));
    else
      callback(detail::after_a_change(std::move(result.error())));
  };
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
