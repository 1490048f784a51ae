// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/expected.hpp>
#include <coroutine>
#include <exception>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include "bulwark/actors/core/name_of_type.hpp"
#include "bulwark/actors/later.hpp"

#ifndef BULWARK_HAS_COROUTINES
/// This is 1 if a function that returns a later<> may use `co_await`. That is so with GCC 16 and clang 22. To
/// use another compiler, define it as 1, and run bulwark's tests of coroutines under the sanitizers.
#if defined(__clang__)
#define BULWARK_HAS_COROUTINES (__clang_major__ == 22)
#else
#define BULWARK_HAS_COROUTINES (__GNUC__ == 16)
#endif
#endif

namespace bulwark::detail {

/// Says what a suspended coroutine waits for.
struct awaited_task {
  untyped_task task;
  /// Hands an outcome to the coroutine.
  void (*store)(awaited_task& self, void* value, caf::error& error);
  bool takes_errors;  ///< Without this, an error ends the coroutine.
};

/// A coroutine only notes what it awaits, and suspends. The library starts that task, and resumes it.
class coroutine_frame {
 public:
  virtual ~coroutine_frame() = default;
  virtual void resume() = 0;
  virtual void destroy() noexcept = 0;

  /// Once the coroutine has suspended, one of these three is set.
  awaited_task* awaited = nullptr;
  std::optional<untyped_task> result;
  std::exception_ptr exception;
};

/// Takes the ownership of the frame.
[[nodiscard]] untyped_task task_of_coroutine(coroutine_frame& frame);
[[nodiscard]] caf::error repeated_coroutine_error();

/// `Result` is T or caf::expected<T>.
template <class T, class Result>
class task_awaiter : awaited_task {
 public:
  task_awaiter(coroutine_frame& frame, const untyped_task& awaited)
      : awaited_task{awaited, take, !std::is_same_v<T, Result>}, frame_{frame} {}

  [[nodiscard]] static bool await_ready() noexcept { return false; }
  void await_suspend(std::coroutine_handle<>) noexcept { frame_.awaited = this; }
  Result await_resume() { return std::move(*outcome_); }

 private:
  static void take(awaited_task& self, void* value, caf::error& error) {
    auto& outcome = static_cast<task_awaiter&>(self).outcome_;
    if (value)
      outcome.emplace(std::move(*static_cast<T*>(value)));
    else if constexpr (!std::is_same_v<T, Result>)
      outcome.emplace(std::move(error));
  }

  coroutine_frame& frame_;
  std::optional<Result> outcome_;
};

template <class T>
struct returning_frame : coroutine_frame {
  template <class Result = T>
  void return_value(Result&& returned) {
    result = later<T>(std::forward<Result>(returned)).untyped();
  }
};
template <>
struct returning_frame<done> : coroutine_frame {
  void return_void() { result = later<done>{done{}}.untyped(); }
};

template <class T>
class task_promise final : public returning_frame<T> {
 public:
  later<T> get_return_object() { return {yielding_its_type{}, task_of_coroutine(*this)}; }
  static std::suspend_always initial_suspend() noexcept { return {}; }
  static std::suspend_always final_suspend() noexcept { return {}; }
  void unhandled_exception() noexcept { this->exception = std::current_exception(); }

  template <class Value>
  task_awaiter<Value, Value> await_transform(const later<Value>& task) {
    return {*this, task.untyped()};
  }
  template <class Value>
  task_awaiter<Value, caf::expected<Value>> await_transform(const task_with_errors<Value>& wrapped) {
    return {*this, wrapped.task};
  }
  task_awaiter<done, done> await_transform(const caf::error& error) { return {*this, untyped_task{error}}; }

  void resume() override { std::coroutine_handle<task_promise>::from_promise(*this).resume(); }
  void destroy() noexcept override { std::coroutine_handle<task_promise>::from_promise(*this).destroy(); }
};

/// This is false for references, and for views such as std::string_view and std::span.
template <class Parameter>
inline constexpr bool owns_its_value =
    !std::is_reference_v<Parameter> && !std::ranges::enable_borrowed_range<std::remove_cv_t<Parameter>>;

/// The compiler lists a lambda as the first parameter of its own body.
template <class First = int, class... Others>
consteval bool are_safe_in_coroutine() {
  const std::string_view name = name_of_type<std::remove_cvref_t<First>>();
  const bool is_lambda =
      name.find("<lambda") != std::string_view::npos || name.find("(lambda") != std::string_view::npos;
  return (is_lambda || owns_its_value<First>)&&(owns_its_value<Others> && ...);
}

}  // namespace bulwark::detail

/// Lets a function that returns a later<> be a coroutine; see docs/asking.md.
template <class T, class... Parameters>
struct std::coroutine_traits<bulwark::later<T>, Parameters...> {
  static_assert(BULWARK_HAS_COROUTINES || sizeof(T) == 0,
                "co_await is disabled for this compiler, because some compilers miscompile coroutines and "
                "this one is untested. Use GCC 16 or clang 22, or chain the steps with then()");
  static_assert(bulwark::detail::are_safe_in_coroutine<Parameters...>(),
                "a coroutine outlives its caller, so a reference parameter would dangle, and so would a "
                "view: take each parameter by value or by pointer, and do not use a member function");

  using promise_type = bulwark::detail::task_promise<T>;
};
