// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/untyped_task.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <memory>
#include <utility>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/task_functions.hpp"

namespace bulwark::detail {

namespace {

using step_ptr = caf::intrusive_ptr<const task_step>;

/// Says which outcome of the first task a step takes.
enum class step_input : bool { value, error };

/// Runs a step when the first task has ended, and then the task that the step returns.
class step_receiver final : public outcome_receiver {
 public:
  step_receiver(asking context, const task_step& step, step_input input, bool may_change, receiver_ptr rest)
      : context_{std::move(context)},
        step_{step.copy(), false},
        rest_{std::move(rest)},
        input_{input},
        first_may_change_{may_change} {}

  void receive(void* value, caf::error error) override {
    auto rest = std::move(rest_);
    if (!rest) return;
    if ((value != nullptr) != (input_ == step_input::value)) return rest->receive(value, std::move(error));
    const bool has_changed = first_may_change_ && (value || outcome_of(error) == request_outcome::unknown);
    if (has_changed)
      rest = receiver_of([rest](void* result, caf::error problem) {
        rest->receive(result, result ? caf::error{} : after_a_change(std::move(problem)));
      });
    next_task(value ? value : &error).keeping(*step_).start(context_, std::move(rest));
  }

 private:
  untyped_task next_task(void* input) {
    const request_tracing::scope traced{context_.trace};
    try {
      return step_->run(input);
    } catch (...) {
      if (!context_.on_exception) throw;
      return untyped_task{context_.on_exception()};
    }
  }

  const asking context_;
  const caf::intrusive_ptr<task_step> step_;
  receiver_ptr rest_;
  const step_input input_;
  const bool first_may_change_;
};

untyped_task chain(const untyped_task& first, const task_step* owned, step_input input) {
  return task_of(
      true,
      [first, step = step_ptr{owned, false}, input](const asking& context, receiver_ptr rest) {
        first.start(context, caf::make_counted<step_receiver>(context, *step, input, first.may_change(),
                                                              std::move(rest)));
      },
      first.is_coroutine());
}

class conversion_step final : public task_step {
 public:
  explicit conversion_step(untyped_task::conversion convert) : convert_{convert} {}
  [[nodiscard]] task_step* copy() const override { return new conversion_step{convert_}; }
  untyped_task run(void* input) override { return convert_(input); }

 private:
  const untyped_task::conversion convert_;
};

/// Collects the values of concurrent tasks.
struct gathered_values {
  void receive(std::size_t index, void* value, const caf::error& error) {
    if (!rest) return;
    if (!value)
      return std::exchange(rest, nullptr)->receive(nullptr, may_change ? after_a_change(error) : error);
    store(values.get(), index, value);
    if (--open == 0) std::exchange(rest, nullptr)->receive(values.get(), {});
  }

  std::unique_ptr<void, void (*)(void*)> values;
  decltype(value_collection::store) store;
  std::size_t open;
  bool may_change;
  receiver_ptr rest;
};

/// Takes the first value of concurrent tasks.
class race_receiver final : public outcome_receiver {
 public:
  race_receiver(std::size_t count, receiver_ptr rest) : open_{count}, rest_{std::move(rest)} {}

  void receive(void* value, caf::error error) override {
    if (!rest_) return;
    if (value) return std::exchange(rest_, nullptr)->receive(value, {});
    error_ = graver_of(std::move(error_), std::move(error));
    if (--open_ == 0) std::exchange(rest_, nullptr)->receive(nullptr, error_);
  }
  [[nodiscard]] bool is_decided() const { return !rest_; }

 private:
  std::size_t open_;
  receiver_ptr rest_;
  caf::error error_;
};

}  // namespace

void outcome_receiver::succeed(void* value) { receive(value, {}); }

void outcome_receiver::fail(caf::error& error) { receive(nullptr, std::move(error)); }

untyped_task::untyped_task(const task_recipe* recipe, bool may_change) noexcept
    : recipe_{recipe, false}, may_change_{may_change} {}

untyped_task::untyped_task(caf::error error)
    : untyped_task{task_of(false, [error = std::move(error)](const asking&, const receiver_ptr& receiver) {
        receiver->receive(nullptr, error);
      })} {}

untyped_task::untyped_task(const untyped_task&) noexcept = default;
untyped_task::untyped_task(untyped_task&&) noexcept = default;
untyped_task& untyped_task::operator=(const untyped_task&) noexcept = default;
untyped_task& untyped_task::operator=(untyped_task&&) noexcept = default;
untyped_task::~untyped_task() = default;

untyped_task untyped_task::then(const task_step* next) const { return chain(*this, next, step_input::value); }

// NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the task owns the step
untyped_task untyped_task::then(conversion next) const { return then(new conversion_step{next}); }

untyped_task untyped_task::otherwise(const task_step* fallback) const {
  return chain(*this, fallback, step_input::error);
}

untyped_task untyped_task::within(duration timeout) const {
  return task_of(
      may_change_,
      [task = *this, timeout](asking context, receiver_ptr receiver) {
        const auto now = context.self->clock().now();
        if (timeout < context.deadline - now) context.deadline = now + timeout;
        task.start(context, std::move(receiver));
      },
      is_coroutine());
}

untyped_task untyped_task::to_the_end() const {
  return task_of(
      may_change_,
      [task = *this](asking context, receiver_ptr receiver) {
        context.above = nullptr;
        task.start(context, std::move(receiver));
      },
      is_coroutine());
}

untyped_task untyped_task::reads_only() const {
  auto copy = *this;
  copy.may_change_ = false;
  return copy;
}

untyped_task untyped_task::keeping(const caf::ref_counted& function) const {
  if (!is_coroutine()) return *this;
  const caf::intrusive_ptr<const caf::ref_counted> kept{&function};
  return task_of(
      may_change_,
      [task = *this, kept](const asking& context, const receiver_ptr& rest) {
        task.start(context, receiver_of([kept, rest](void* value, caf::error error) {
                     rest->receive(value, std::move(error));
                   }));
      },
      true);
}

void untyped_task::start(const asking& context, receiver_ptr receiver) const {
  recipe_->start(context, std::move(receiver));
}

untyped_task untyped_task::all_of(std::vector<untyped_task> tasks, const value_collection& values) {
  const bool may_change = std::ranges::any_of(tasks, &untyped_task::may_change);
  const bool has_coroutine = std::ranges::any_of(tasks, &untyped_task::is_coroutine);
  return task_of(
      may_change,
      [tasks = std::move(tasks), values, may_change](const asking& context, const receiver_ptr& rest) {
        const auto state = std::make_shared<gathered_values>(gathered_values{
            {values.create(tasks.size()), values.destroy}, values.store, tasks.size(), may_change, rest});
        if (tasks.empty()) return rest->receive(state->values.get(), {});
        for (std::size_t index = 0; index < tasks.size() && state->rest; ++index)
          tasks[index].start(context, receiver_of([state, index](void* value, const caf::error& error) {
                               state->receive(index, value, error);
                             }));
      },
      has_coroutine);
}

untyped_task untyped_task::first_of(std::vector<untyped_task> tasks) {
  if (tasks.empty())
    return untyped_task{
        caf::make_error(caf::sec::invalid_argument, std::string{"when_first() needs at least one task"})};
  const bool may_change = std::ranges::any_of(tasks, &untyped_task::may_change);
  const bool has_coroutine = std::ranges::any_of(tasks, &untyped_task::is_coroutine);
  return task_of(
      may_change,
      [tasks = std::move(tasks)](const asking& context, receiver_ptr rest) {
        const auto race = caf::make_counted<race_receiver>(tasks.size(), std::move(rest));
        for (auto task = tasks.begin(); task != tasks.end() && !race->is_decided(); ++task)
          task->start(context, race);
      },
      has_coroutine);
}

}  // namespace bulwark::detail
