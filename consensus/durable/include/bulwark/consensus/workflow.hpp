// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <optional>
#include <ranges>
#include <stop_token>
#include <tuple>
#include <variant>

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

  /// Returns a token that is stopped when the attempt of a step times out or loses its workflow, and about a
  /// second after the workflow is cancelled. Call it directly in the step's function.
  [[nodiscard]] std::stop_token stop_token() const;

  /// Lets list_workflows() find the workflow by this text, from its next operation or its end on. It is not
  /// journaled. The workflow fails if it has more than 8 tags, or one that does not have 1 to 200 bytes.
  void add_tag(const std::string& tag);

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

  /// Runs the task `make_task(item)` for each item of a random-access range, at most `concurrency` (1 to 64)
  /// at a time, and returns their results in the order of the items. After a failure it starts no more tasks,
  /// waits for those that are running, and throws. `make_task` must be deterministic, and use no operations.
  template <class Range, class MakeTask>
  auto parallel_for(const Range& items, std::size_t concurrency, const MakeTask& make_task) {
    const auto first = std::ranges::begin(items);
    using result = typename decltype(make_task(*first))::result_type;
    const auto count = static_cast<std::size_t>(std::ranges::size(items));
    const auto slots = execute_pool(count, concurrency, [&](std::size_t index) {
      return make_task(first[static_cast<std::ranges::range_difference_t<Range>>(index)]).operation;
    });
    std::vector<result> results;
    if constexpr (std::is_same_v<result, done>) {
      results.resize(count);
    } else {
      for (const auto& value : pool_results(slots))
        results.push_back(result_of<result>(slots.front(), value));
    }
    return results;
  }

  /// Waits for the first of up to 64 signals and timers, from on_signal() and on_timer(). The index of the
  /// variant says which it was. The other signals stay queued.
  template <class... Results>
  std::variant<Results...> first_of(const workflow_event<Results>&... events) {
    return outcome_of_race<std::variant<Results...>>(execute_race({events.entry...}));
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
  Result result_of(const consensus::workflows::journal_entry& entry, const packed& value) {
    try {
      return detail::unpack_result<Result>(without_schema(value));
    } catch (const schema_error& problem) {
      pause_on_result(entry, problem.what());
    }
  }

  template <class Result>
  Result result_of(const consensus::workflows::journal_entry& entry) {
    return result_of<Result>(entry, entry.value);
  }

  template <class Variant, std::size_t Index = 0>
  Variant outcome_of_race(const std::vector<consensus::workflows::journal_entry>& entries) {
    if constexpr (Index + 1 < std::variant_size_v<Variant>)
      if (entries[Index].state != consensus::workflows::entry_state::succeeded)
        return outcome_of_race<Variant, Index + 1>(entries);
    return Variant{std::in_place_index<Index>,
                   result_of<std::variant_alternative_t<Index, Variant>>(entries[Index])};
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
  std::vector<consensus::workflows::journal_entry> execute_race(
      const std::vector<consensus::workflows::new_entry>& events);
  /// Returns the final entries of the pool's slots.
  std::vector<consensus::workflows::journal_entry> execute_pool(
      std::size_t count, std::size_t concurrency,
      const std::function<detail::workflow_operation(std::size_t)>& make_operation);
  std::vector<packed> pool_results(const std::vector<consensus::workflows::journal_entry>& slots);
  void await_time(std::int64_t after_ms, std::int64_t at_ms);
  consensus::workflows::journal_entry await_signal(const std::string& name, std::int64_t timeout_ms);
  [[noreturn]] void restart(const std::string& kind, packed input);
  [[noreturn]] void pause_on_input(const std::string& problem);
  [[noreturn]] void pause_on_result(const consensus::workflows::journal_entry& entry,
                                    const std::string& problem);

  detail::workflow_replay& replay_;
};

}  // namespace bulwark
