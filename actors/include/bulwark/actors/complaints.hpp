// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <exception>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>

namespace bulwark {

/// Logs a rate-limited warning on one line. The first warning on each topic is logged immediately. After
/// that, one per minute is logged, with the number of suppressed warnings. This function is thread-safe.
void complain(const std::string& topic, const std::string& text);

/// Logs an exception from a user callback through complain(), and returns the exception's type and text.
std::string complain_of_throw(const std::string& source, const std::exception_ptr& exception);

/// Calls a user callback, and catches and logs any exception. Returns the exception's type and text, or an
/// empty string if nothing was thrown. `source` starts the log line, as in "the event sink".
template <class Function>
std::string contain(const char* source, Function&& call) {
  try {
    std::forward<Function>(call)();
    return {};
  } catch (...) {
    return complain_of_throw(source, std::current_exception());
  }
}

/// Wraps a function in contain(). After an exception, the wrapper returns a value-initialized result. An
/// empty function stays empty.
template <class Value, class... Arguments>
[[nodiscard]] std::function<Value(Arguments...)> contained(std::function<Value(Arguments...)> call,
                                                           const char* source) {
  if (!call) return call;
  return [call = std::move(call), source](Arguments... arguments) -> Value {
    if constexpr (std::is_void_v<Value>) {
      contain(source, [&] { call(std::forward<Arguments>(arguments)...); });
    } else {
      Value result{};
      contain(source, [&] { result = call(std::forward<Arguments>(arguments)...); });
      return result;
    }
  };
}

}  // namespace bulwark
