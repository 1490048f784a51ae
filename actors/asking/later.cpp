// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/later.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <memory>
#include <utility>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/policy_errors.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/actors/task_functions.hpp"

namespace bulwark {

BULWARK_DETAIL_COMMON_ANSWERS()

namespace {

/// Runs the attempts for one start of later::retry().
struct retry_loop final : detail::outcome_receiver {
  retry_loop(asking caller, detail::untyped_task repeated, const retry_options& settings,
             detail::receiver_ptr receiver)
      : context{std::move(caller)}, task{std::move(repeated)}, options{settings}, rest{std::move(receiver)} {}

  void next() { task.start(context, this); }

  void receive(void* value, caf::error latest) override {
    if (value)
      rest->receive(value, {});
    else
      failed(latest);
  }

  void give_up(caf::error reason) { rest->receive(nullptr, std::move(reason)); }

  void failed(const caf::error& latest) {
    const auto outcome = outcome_of(latest);
    error = detail::graver_of(std::move(error), latest);
    // The layers above see an earlier error if that was graver, and must not retry either.
    if (detail::forbids_retries(latest)) return give_up(detail::without_retries(error));
    const auto now = context.self->clock().now();
    const auto seed = context.self->id() + static_cast<std::uint64_t>(now.time_since_epoch().count());
    auto delay =
        std::max(delays.next(random_stream{seed}.next01()), detail::retry_delay_in(error_text(latest)));
    if (const auto rejection = detail::rejection_in(latest)) {
      if (rejection->retry_after > std::chrono::hours{1}) return give_up(error);
      delay += rejection->retry_after;
    }
    const bool may_help = outcome == request_outcome::not_done ||
                          (outcome == request_outcome::unknown && options.is_repeatable);
    const auto remaining = detail::time_for_step(context, duration::max());
    if (options.is_final && options.is_final(latest)) return give_up(error);
    if (!may_help || ++attempts >= options.tries || !remaining || *remaining <= delay) return give_up(error);
    std::function<void()> next_attempt = [self = caf::intrusive_ptr<retry_loop>{this}] { self->next(); };
    detail::wait_then(context.self, delay, std::move(next_attempt));
  }  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the analyzer loses track of the moved function

  const asking context;
  const detail::untyped_task task;
  const retry_options options;
  const detail::receiver_ptr rest;
  backoff delays{options.delays};
  std::uint32_t attempts = 0;
  caf::error error;
};

}  // namespace

caf::error detail::after_a_change(caf::error error) {
  if (outcome_of(error) != request_outcome::not_done) return error;
  return caf::make_error(service_error::partly_done,
                         "one step was executed, but another was not: " + error_sentence(error));
}

caf::error detail::graver_of(caf::error earlier, caf::error latest) {
  const bool keeps_earlier = earlier && outcome_of(earlier) == request_outcome::unknown &&
                             outcome_of(latest) != request_outcome::unknown;
  return keeps_earlier ? std::move(earlier) : std::move(latest);
}

caf::expected<duration> detail::time_for_step(const asking& context, duration timeout) {
  if (context.above && context.above->is_abandoned())
    return caf::make_error(service_error::expired, std::string{"the requester has exited"});
  // CAF adds the timeout to the current time, which must not overflow, and treats zero as no timeout.
  constexpr duration longest = std::chrono::hours{24 * 365};
  timeout = std::min(timeout, longest);
  const auto deadline =
      context.above ? std::min(context.deadline, context.above->deadline) : context.deadline;
  if (deadline != instant::max()) timeout = std::min(timeout, deadline - context.self->clock().now());
  if (timeout <= duration::zero())
    return caf::make_error(service_error::expired,
                           std::string{"the deadline passed before the request was sent"});
  return std::max<duration>(timeout, std::chrono::microseconds{1});
}

asking detail::for_present_request(service_actor* self) {
  const auto& request = *self->current_mailbox_element();
  auto parent = errand_of(request.sender, request.mid);
  if (!parent && request.sender && request.mid.is_request())
    parent = std::make_shared<const request_context>(
        request_context{.asker = caf::actor_cast<caf::actor_addr>(request.sender)});
  return {.self = self, .above = std::move(parent)};
}

/// An unanswered request is the only timer with a callback that both versions of CAF offer. The callback
/// keeps the receiver alive.
void detail::wait_then(service_actor* self, duration delay, std::function<void()> callback) {
  const auto silent_receiver = make_relay(self->home_system(), [](const letter&) {});
  self->request(silent_receiver, *time_for_step({self}, std::max(delay, duration{1})), true)
      .then([] {}, [silent_receiver, callback = std::move(callback)](const caf::error&) { callback(); });
}

detail::untyped_task detail::untyped_task::retry(const retry_options& options) const {
  // Without this check, the mistake would show only when a first attempt has failed.
  if (is_coroutine()) return untyped_task{repeated_coroutine_error()};
  auto effective = options;
  effective.is_repeatable = effective.is_repeatable || !may_change_;
  return task_of(may_change_, [task = *this, effective](const asking& context, receiver_ptr receiver) {
    if (auto problem = effective.delays.validate(); !problem.empty())
      return receiver->receive(nullptr, internal_error("retry: " + problem));
    caf::make_counted<retry_loop>(context, task, effective, std::move(receiver))->next();
  });
}

detail::untyped_task detail::untyped_ask(caf::expected<caf::actor> receiver, duration timeout,
                                         const caf::message& request, request_function send) {
  if (!receiver) return untyped_task{std::move(receiver.error())};
  return task_of(true, [target = std::move(*receiver), timeout, request, send](const asking& context,
                                                                               receiver_ptr rest) {
    auto remaining = time_for_step(context, timeout);
    if (!remaining) return rest->receive(nullptr, std::move(remaining.error()));
    auto finish = [open = begin_request(context, target, *remaining), rest = std::move(rest)](
                      void* value, caf::error error) {
      const request_tracing::scope traced{open->finish(error)};
      rest->receive(value, std::move(error));
    };
    send(context.self, target, *remaining, request, receiver_of(std::move(finish)));
  });
}

caf::delegated<caf::message> detail::answer_with(service_actor* self, const untyped_task& task,
                                                 caf::message (*to_reply)(void*)) {
  const auto context = for_present_request(self);
  task.start(context,
             receiver_of([promise = reply_promise{self}, to_reply](void* value, caf::error error) mutable {
               if (!value)
                 promise.deliver(std::move(error));
               else if (to_reply)
                 promise.deliver(to_reply(value));
               else
                 promise.deliver(caf::unit);
             }));
  return reply_promise::later();
}

later<done> wait_for(duration delay) {
  auto wait = [delay](const asking& context, const later<done>::taker& callback) {
    auto remaining = detail::time_for_step(context, duration::max());
    if (!remaining) return callback(std::move(remaining.error()));
    detail::wait_then(
        context.self, std::min(delay, *remaining), [callback, exceeds_deadline = delay > *remaining] {
          if (exceeds_deadline) {
            callback(
                caf::make_error(service_error::expired, std::string{"the deadline passed while waiting"}));
          } else {
            callback(done{});
          }
        });
  };
  return later<done>{std::move(wait), false};
}

}  // namespace bulwark
