// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <optional>
#include <tuple>

#include "bulwark/actors/core/saturated_time.hpp"
#include "bulwark/consensus/workflow_task.hpp"

namespace bulwark {

namespace detail {
class workflow_replay;
}

/// Gives a workflow function its durable operations. See docs/workflows.md.
///
/// After a wait or a crash, the function runs again from its start, and completed operations return their
/// results from the journal. It must therefore be deterministic, and have no effects outside these
/// operations. Do not call them from a step, a destructor or a `noexcept` function.
class workflow {
 public:
  explicit workflow(detail::workflow_replay& replay) : replay_{replay} {}
  workflow(const workflow&) = delete;
  workflow& operator=(const workflow&) = delete;

  [[nodiscard]] const std::string& id() const;
  [[nodiscard]] const services& names() const;
  [[nodiscard]] keyed_ref keyed(const std::string& service) const { return names().keyed(service); }

  /// Runs `function()` until it succeeds, and journals its result. It may block, or return a `later`. If its
  /// node dies before the result is saved, it runs again with the same idempotency_key().
  template <class Function>
  auto step(const std::string& name, Function function, const step_options& options = {}) {
    return run(step_task(name, std::move(function), options));
  }
  /// Returns a key that is the same in all attempts of a step, and different for every other step. Call it
  /// directly in the step's function.
  [[nodiscard]] std::string idempotency_key() const;

  /// Sends a message to a keyed actor, where it takes effect exactly once, and returns the answer.
  template <class Message>
  answer_to<Message> call(const caf::actor& key, const Message& message,
                          const transaction_options& options = {}) {
    return run(call_task(key, message, options));
  }
  /// Runs a transaction that takes effect exactly once. `name` only labels it in the journal.
  template <class Body>
  auto transact(const std::string& name, const std::vector<caf::actor>& keys, Body body,
                const transaction_options& options = {}) {
    return run(transaction_task(name, keys, std::move(body), options));
  }
  /// Runs another workflow, and returns its result.
  template <class Input>
  answer_to<Input> child(const Input& input) {
    return run(child_task(input));
  }

  /// Runs up to 64 tasks concurrently, and waits for all of them. Then it returns their results, or throws
  /// the failure of the first task that has one.
  template <class... Results>
  std::tuple<Results...> parallel(const workflow_task<Results>&... tasks) {
    const auto entries = execute({tasks.operation...});
    auto next = entries.begin();
    return {result_of<Results>(*next++)...};
  }
  template <class Result>
  std::vector<Result> parallel(const std::vector<workflow_task<Result>>& tasks) {
    std::vector<detail::workflow_operation> operations;
    operations.reserve(tasks.size());
    for (const auto& task : tasks) operations.push_back(task.operation);
    std::vector<Result> results;
    for (const auto& entry : execute(std::move(operations))) results.push_back(result_of<Result>(entry));
    return results;
  }

  // These functions and wait_for() take any unit. No wait lasts beyond the year 9999.
  void sleep(duration length) { await_time(saturated_ms(length), 0); }
  template <class Rep, class Period>
  void sleep(std::chrono::duration<Rep, Period> length) {
    await_time(saturated_ms(length), 0);
  }
  void sleep_until(std::chrono::system_clock::time_point time) {
    await_time(0, saturated_ms(time.time_since_epoch()));
  }
  template <class Unit>
  void sleep_until(std::chrono::sys_time<Unit> time) {
    await_time(0, saturated_ms(time.time_since_epoch()));
  }
  /// Returns the time of day, and the same value in every replay.
  [[nodiscard]] std::chrono::system_clock::time_point now();

  /// Takes the oldest signal of this type, even if it arrived earlier. Returns nothing after the timeout.
  template <class Signal>
  std::optional<Signal> wait_for(duration timeout) {
    return take_signal<Signal>(timeout == duration::max() ? no_timeout : saturated_ms(timeout));
  }
  template <class Signal, class Rep, class Period>
  std::optional<Signal> wait_for(std::chrono::duration<Rep, Period> timeout) {
    return take_signal<Signal>(saturated_ms(timeout));
  }
  template <class Signal>
  Signal wait_for() {
    return wait_for<Signal>(duration::max()).value();
  }

  /// Registers a compensation. If the workflow fails or is cancelled, they run in reverse order. Each sees
  /// the local variables as they were when it was registered, and may use this object's operations.
  void on_failure(const std::function<void()>& compensation);

  /// Returns false if this instance had already passed this point before the call was added to the code, and
  /// from then on for every call with this name.
  bool has_change(const std::string& name);

  /// Returns whether the journal is long enough that an endless loop should call restart_with().
  [[nodiscard]] bool should_restart() const;
  /// Starts the function again with an empty journal. Waiting signals are kept, and compensations are
  /// dropped.
  template <class Input>
  [[noreturn]] void restart_with(const Input& input) {
    restart(detail::job_kind_name<Input>(), pack(input));
  }

  /// Decodes the input, and pauses the workflow if it has another type. This is for workflow_for().
  template <class T>
  T read(const packed& value) {
    try {
      return detail::unpack_result<T>(without_schema(value));
    } catch (const schema_error& problem) {
      pause_on_input(problem.what());
    }
  }

 private:
  static constexpr std::int64_t no_timeout = -1;

  template <class Result>
  Result result_of(const consensus::workflows::journal_entry& entry) {
    try {
      return detail::unpack_result<Result>(without_schema(entry.value));
    } catch (const schema_error& problem) {
      pause_on_result(entry, problem.what());
    }
  }
  template <class Result>
  Result run(workflow_task<Result> task) {
    return result_of<Result>(execute_one(std::move(task.operation)));
  }
  template <class Signal>
  std::optional<Signal> take_signal(std::int64_t timeout_ms) {
    const auto entry = await_signal(detail::job_kind_name<Signal>(), timeout_ms);
    if (entry.state != consensus::workflows::entry_state::succeeded) return std::nullopt;
    return result_of<Signal>(entry);
  }

  std::vector<consensus::workflows::journal_entry> execute(
      std::vector<detail::workflow_operation> operations);
  consensus::workflows::journal_entry execute_one(detail::workflow_operation operation);
  void await_time(std::int64_t after_ms, std::int64_t at_ms);
  consensus::workflows::journal_entry await_signal(const std::string& name, std::int64_t timeout_ms);
  [[noreturn]] void restart(const std::string& kind, packed input);
  [[noreturn]] void pause_on_input(const std::string& problem);
  [[noreturn]] void pause_on_result(const consensus::workflows::journal_entry& entry,
                                    const std::string& problem);

  detail::workflow_replay& replay_;
};

}  // namespace bulwark
