// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/coroutine.hpp"

#include <atomic>
#include <memory>
#include <string>

#include "bulwark/actors/error_marks.hpp"

namespace bulwark::detail {

namespace {

struct frame_destroyer {
  void operator()(coroutine_frame* frame) const noexcept { frame->destroy(); }
};
using frame_ptr = std::unique_ptr<coroutine_frame, frame_destroyer>;

/// Runs a coroutine as the chain of then() and otherwise() that it stands for. The task that it awaits owns
/// this object, so the coroutine is destroyed if the actor exits.
class coroutine_run final : public outcome_receiver {
 public:
  coroutine_run(asking context, frame_ptr frame, receiver_ptr rest)
      : context_{std::move(context)}, rest_{std::move(rest)}, frame_{std::move(frame)} {}

  /// A task that ends at once continues this loop instead of calling it again, so the stack does not grow.
  void go_on() {
    const receiver_ptr self{this};
    do {
      can_go_on_ = false;
      const auto task = next_task();
      awaited_may_change_ = task.may_change();
      is_starting_ = true;
      task.start(context_, self);
      is_starting_ = false;
    } while (can_go_on_);
  }

  void receive(void* value, caf::error error) override {
    if (!frame_) return;
    auto* const awaited = std::exchange(frame_->awaited, nullptr);
    if (!awaited || (!value && !awaited->takes_errors)) return finish(value, std::move(error));
    if (awaited_may_change_ && (value || outcome_of(error) == request_outcome::unknown)) has_changed_ = true;
    awaited->store(*awaited, value, error);
    can_go_on_ = true;
    if (!is_starting_) go_on();
  }

 private:
  /// Runs the coroutine up to its next `co_await` or to its end.
  untyped_task next_task() {
    const request_tracing::scope traced{context_.trace};
    frame_->resume();
    if (frame_->awaited) return frame_->awaited->task;
    if (frame_->result) return *frame_->result;
    try {
      std::rethrow_exception(frame_->exception);
    } catch (...) {
      if (!context_.on_exception) throw;
      return untyped_task{context_.on_exception()};
    }
  }

  void finish(void* value, caf::error error) {
    if (!value && has_changed_) error = after_a_change(std::move(error));
    frame_.reset();  // Its destructors may change a keyed state, which the reply saves.
    std::exchange(rest_, nullptr)->receive(value, std::move(error));
  }

  const asking context_;
  receiver_ptr rest_;  ///< It keeps the coroutine's lambda, so it must be destroyed after the frame.
  frame_ptr frame_;
  bool is_starting_ = false;
  bool can_go_on_ = false;
  bool awaited_may_change_ = false;
  bool has_changed_ = false;
};

class coroutine_recipe final : public task_recipe {
 public:
  explicit coroutine_recipe(coroutine_frame& frame) : frame_{&frame} {}
  coroutine_recipe(const coroutine_recipe&) = delete;
  coroutine_recipe& operator=(const coroutine_recipe&) = delete;
  ~coroutine_recipe() override { const frame_ptr unstarted{frame_.load()}; }

  void start(const asking& context, receiver_ptr receiver) const override {
    frame_ptr frame{frame_.exchange(nullptr)};
    if (!frame) return receiver->receive(nullptr, repeated_coroutine_error());
    caf::make_counted<coroutine_run>(context, std::move(frame), std::move(receiver))->go_on();
  }
  [[nodiscard]] bool is_coroutine() const noexcept override { return true; }

 private:
  mutable std::atomic<coroutine_frame*> frame_;
};

}  // namespace

untyped_task task_of_coroutine(coroutine_frame& frame) { return {new coroutine_recipe{frame}, true}; }

caf::error repeated_coroutine_error() {
  return internal_error(
      "a coroutine can be started only once; to repeat it, write deferred([=] { return coroutine(...); })");
}

}  // namespace bulwark::detail
