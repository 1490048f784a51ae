// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <caf/intrusive_ptr.hpp>
#include <caf/ref_counted.hpp>
#include <cstddef>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {
struct asking;
struct retry_options;
}  // namespace bulwark

/// These classes implement later<T> without its type. The library thus contains the logic once, and an
/// application compiles only a few small functions for each of its types and callbacks.
namespace bulwark::detail {

/// Receives the outcome of one start of a task.
class outcome_receiver : public caf::ref_counted {
 public:
  /// `value` is null if the task has failed. Otherwise it is valid during the call, and may be moved from.
  virtual void receive(void* value, caf::error error) = 0;

  // Templates call these two. GCC would otherwise inline the receivers of other types on a guess, and warn.
  void succeed(void* value);
  void fail(caf::error& error);
};
using receiver_ptr = caf::intrusive_ptr<outcome_receiver>;

/// Does the work of a task. It never changes, so threads can share it.
class task_recipe : public caf::ref_counted {
 public:
  virtual void start(const asking& context, receiver_ptr receiver) const = 0;
  /// A coroutine refers to the lambda that created it, which must therefore live until the task ends.
  [[nodiscard]] virtual bool is_coroutine() const noexcept { return false; }
};

class untyped_task;

/// Holds the function of a call of then() or otherwise().
class task_step : public caf::ref_counted {
 public:
  /// Each start of a task has its own copy, which the caller owns.
  [[nodiscard]] virtual task_step* copy() const = 0;
  /// `input` points to the value or to the error of the previous task.
  [[nodiscard]] virtual untyped_task run(void* input) = 0;
};

/// Describes the container in which when_all() collects its values.
struct value_collection {
  void* (*create)(std::size_t count);
  void (*store)(void* collection, std::size_t index, void* value);
  void (*destroy)(void* collection);
};

/// Its functions correspond to those of later<T>. Those that take a plain pointer take its ownership.
class untyped_task {
 public:
  using conversion = untyped_task (*)(void* value);

  untyped_task(const task_recipe* recipe, bool may_change) noexcept;
  /// Creates a task that fails.
  explicit untyped_task(caf::error error);
  untyped_task(const untyped_task& other) noexcept;
  untyped_task(untyped_task&& other) noexcept;
  untyped_task& operator=(const untyped_task& other) noexcept;
  untyped_task& operator=(untyped_task&& other) noexcept;
  ~untyped_task();

  [[nodiscard]] untyped_task then(const task_step* next) const;
  [[nodiscard]] untyped_task then(conversion next) const;
  [[nodiscard]] untyped_task otherwise(const task_step* fallback) const;
  [[nodiscard]] untyped_task retry(const retry_options& options) const;
  [[nodiscard]] untyped_task within(duration timeout) const;
  [[nodiscard]] untyped_task to_the_end() const;
  [[nodiscard]] untyped_task reads_only() const;
  /// If this task is a coroutine, the result keeps the function that has returned it.
  [[nodiscard]] untyped_task keeping(const caf::ref_counted& function) const;

  [[nodiscard]] bool may_change() const noexcept { return may_change_; }
  [[nodiscard]] bool is_coroutine() const noexcept { return recipe_->is_coroutine(); }

  void start(const asking& context, receiver_ptr receiver) const;

  [[nodiscard]] static untyped_task all_of(std::vector<untyped_task> tasks, const value_collection& values);
  [[nodiscard]] static untyped_task first_of(std::vector<untyped_task> tasks);

 private:
  caf::intrusive_ptr<const task_recipe> recipe_;
  bool may_change_;
};

}  // namespace bulwark::detail
