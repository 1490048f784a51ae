// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/transaction.hpp"

#include <limits>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/task_functions.hpp"
#include "bulwark/actors/tracing.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/transaction_service.hpp"
#include "transaction_attempt.hpp"

namespace bulwark {

namespace {

/// Repeats the attempts of one transaction. Unlike later::retry(), it lets a rejection supersede an unknown
/// outcome, because the rejection is the arbiter's decision for all attempts.
struct attempt_loop : std::enable_shared_from_this<attempt_loop> {
  void begin_attempt() {
    attempt_began = context.self->clock().now();
    std::shared_ptr<detail::transaction_attempt> attempt;
    try {
      attempt = std::make_shared<detail::transaction_attempt>(plan);
    } catch (const std::invalid_argument& problem) {
      return callback(caf::make_error(caf::sec::invalid_argument, std::string{problem.what()}));
    } catch (const std::logic_error& mistake) {
      return callback(detail::internal_error(mistake.what()));
    }
    // The attempt is alive while it calls its callback.
    const auto on_end = [self = shared_from_this(), ended = attempt.get()](caf::expected<packed> result) {
      self->end_attempt(std::move(result), ended->has_lost_node());
    };
    attempt->start(context, bool{error}, on_end);
  }

  void end_attempt(caf::expected<packed> result, bool has_lost_node) {
    auto& counters = process_local<consensus::transaction_counters>();
    if (result || outcome_of(result.error()) == request_outcome::refused) {
      auto& counter = result ? counters.committed : counters.rejected;
      ++counter;
      return callback(std::move(result));
    }
    // If this attempt has committed, no other may begin after the arbiter could have forgotten the name.
    if (outcome_of(result.error()) == request_outcome::unknown)
      context.deadline = std::min(context.deadline, attempt_began + detail::name_retention_min / 2);
    if (!error && is_shed(result.error())) return callback(std::move(result));
    if (has_lost_node && (plan->on_crash || consensus::crash_policy::is_suspect(++crashes))) {
      if (plan->on_crash) plan->on_crash();
      ++counters.timed_out;
      if (error && outcome_of(error) == request_outcome::unknown) return callback(error);
      return callback(caf::make_error(
          service_error::not_handled,
          std::string{"the transaction was aborted, because a node died while it ran one of its handlers"}));
    }
    // An attempt that the deadline has cut short says less about the cause than the one before it.
    const bool is_cut_short = !detail::time_for_step(context, duration::max()) &&
                              outcome_of(result.error()) == request_outcome::not_done;
    if (!error || !is_cut_short) error = detail::graver_of(std::move(error), result.error());
    const auto delay = delays.next(random_stream{random_bits()}.next01());
    if (const auto remaining = detail::time_for_step(context, duration::max());
        !remaining || *remaining <= delay) {
      ++counters.timed_out;
      return callback(error);
    }
    ++counters.retries;
    detail::wait_then(context.self, delay, [self = shared_from_this()] { self->begin_attempt(); });
  }

  std::shared_ptr<const detail::transaction_plan> plan;
  asking context;
  instant attempt_began{};
  later<packed>::taker callback;
  backoff delays{
      {.initial = std::chrono::milliseconds{5}, .max = std::chrono::milliseconds{500}, .jitter = 0.5}};
  caf::error error;
  std::uint8_t crashes = 0;
};

}  // namespace

later<packed> detail::run_transaction(transaction_plan plan) {
  const auto shared_plan = std::make_shared<const transaction_plan>(std::move(plan));
  const auto launch = [shared_plan](const asking& context, later<packed>::taker callback) {
    const auto loop = std::make_shared<attempt_loop>();
    loop->plan = shared_plan;
    loop->context = context;
    loop->callback = std::move(callback);
    loop->begin_attempt();
  };
  return request_tracing::in_span("transaction", later<packed>{launch}).within(shared_plan->options.timeout);
}

detail::untyped_task transaction::call(const caf::actor& key, const caf::message& content,
                                       detail::request_function deliver) const {
  return detail::task_of(false, [attempt = attempt_, key, content, deliver](
                                    const asking& context, const detail::receiver_ptr& rest) {
    auto request = attempt->begin_call(key, content);
    if (!request) return rest->receive(nullptr, std::move(request.error()));
    detail::untyped_ask(key, duration::max(), *request, deliver)
        .start(context, detail::receiver_of([attempt, rest](void* value, caf::error error) {
                 attempt->end_call(error);
                 rest->receive(value, std::move(error));
               }));
  });
}

void transaction::add_to_outbox(
    const std::function<consensus::keys::outgoing(caf::actor_system&)>& make_entry) const {
  attempt_->add_to_outbox(make_entry);
}

}  // namespace bulwark
