// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/later.hpp"
#include "bulwark/actors/span_store.hpp"
#include "bulwark/actors/trace_scope.hpp"

/// Records where requests spend their time; see docs/tracing.md. All functions are thread-safe.
namespace bulwark::request_tracing {

/// This is false until the process sees its first trace. Until then, actors need not look for one.
inline std::atomic<bool> has_begun{false};

/// A span that has begun. It is a plain value, and nothing is recorded unless end() is called.
class span {
 public:
  span() = default;
  /// Begins a child of `parent`. Without a parent, a span of the kind `server` or `consumer` begins a new
  /// trace, and any other only measures its time.
  explicit span(const trace_context& parent, span_kind kind = span_kind::internal);
  span(const trace_context& parent, instant start, span_kind kind = span_kind::internal);

  [[nodiscard]] const trace_context& context() const noexcept { return context_; }
  [[nodiscard]] instant start() const noexcept { return start_; }
  [[nodiscard]] duration elapsed() const;

  /// Records the span if it is sampled, slow or failed. Only then is `describe` called for its span_text.
  template <class Describe>
  void end(duration length, bool has_failed, Describe describe) const {
    if (context_ && (has_failed || is_worth_keeping(length))) record(length, describe());
  }

  /// Ends the span now. A refusal is an answer, and does not count as a failure.
  void end(std::string_view name, const caf::error& error = {}) const;

 private:
  [[nodiscard]] bool is_worth_keeping(duration length) const;
  void record(duration length, span_text text) const;

  trace_context context_{};
  std::uint64_t parent_ = 0;
  span_kind kind_ = span_kind::internal;
  instant start_{};
};

/// Records a finished part of the span `parent`, under the same conditions as span::end().
void record_phase(const trace_context& parent, instant start, instant end, std::string_view name,
                  std::string_view detail = {});

/// Returns whether an error says that something went wrong, as opposed to a refusal or no error.
[[nodiscard]] bool is_failure(const caf::error& error);
[[nodiscard]] span_text describe_outcome(std::string name, const caf::error& error);

/// Runs the task in a span of its own.
template <class T>
later<T> in_span(const std::string& name, const later<T>& task, span_kind kind = span_kind::internal) {
  auto launch = [name, task, kind](asking context, typename later<T>::taker callback) {
    const span current_span{context.trace, kind};
    context.trace = current_span.context();
    task.start(context, [name, current_span, callback = std::move(callback)](caf::expected<T> result) {
      current_span.end(name, result ? caf::error{} : result.error());
      callback(std::move(result));
    });
  };
  return later<T>{std::move(launch), task.may_change()};
}

}  // namespace bulwark::request_tracing
