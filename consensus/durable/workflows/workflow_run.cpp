// SPDX-License-Identifier: BSD-3-Clause
#include "workflow_run.hpp"

#include <map>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/tracing.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/supervision/ask_key.hpp"
#include "core/workflows/journal_tail.hpp"
#include "operation_actor.hpp"

namespace bulwark::consensus::workflows {

namespace {

/// A run may start operations for this long after it has sent a request that confirmed its claim. A run that
/// takes over waits a little longer, so it journals no step that its predecessor could still start.
constexpr duration start_permit = std::chrono::seconds{2};
constexpr duration takeover_delay = start_permit + start_permit / 10;
/// After this time, a run gives its worker to other workflows.
constexpr duration time_slice = std::chrono::seconds{10};
/// A pool is never idle. It lets its running tasks finish after this time, so that its job does not time out.
constexpr duration run_time_max = std::chrono::hours{1};
constexpr duration save_timeout = std::chrono::seconds{30};

struct running_operation {
  caf::actor actor;
  std::shared_ptr<step_control> control;
  std::string name;
};

std::string describe_loss(const operation_attempt& attempt, const caf::error& cause) {
  if (cause != caf::sec::request_timeout) return error_sentence(cause);
  return "request_timeout: the attempt has exceeded its timeout of " +
         std::to_string(attempt.operation->options.timeout / std::chrono::milliseconds{1}) + " ms";
}

/// The step must begin by `start_by`, so that time limits the wait for its policy, but not the step.
later<entry_result> under_step_policy(const later<entry_result>& work, const operation_attempt& attempt,
                                      instant now) {
  const auto& policy = attempt.operation->options.policy;
  if (!policy) return work;
  const later<entry_result> step{[work](const asking& context, const later<entry_result>::taker& callback) {
    work.start({.self = context.self, .trace = context.trace}, callback);
  }};
  const auto judge = [verdict = attempt.verdict](const caf::expected<entry_result>& result) {
    if (result) return *verdict;
    return result.error() == service_error::fenced ? call_verdict::inconclusive : call_verdict::failed;
  };
  const auto not_begun = [](const caf::error& cause) {
    return cause == service_error::expired ? caf::make_error(service_error::fenced) : cause;
  };
  return policy.run(step, {}, judge).within(attempt.start_by - now).otherwise(not_begun);
}

class workflow_run : public std::enable_shared_from_this<workflow_run> {
 public:
  workflow_run(services names, std::shared_ptr<const workflow_kind> kind, claim_run claim, asking context,
               later<packed>::taker callback)
      : names_{std::move(names)},
        kind_{std::move(kind)},
        claim_{std::move(claim)},
        context_{std::move(context)},
        callback_{std::move(callback)} {}
  workflow_run(const workflow_run&) = delete;
  workflow_run& operator=(const workflow_run&) = delete;
  ~workflow_run() { stop_operations(); }

  void begin() {
    exchange(claim_, [this] {
      slice_end_ = now() + time_slice;
      if (claim_.is_direct()) permit_end_ = {};  // That request has only read, so it has confirmed nothing.
      if (!record_.is_taken_over) return advance();
      bulwark::detail::wait_then(context_.self, takeover_delay,
                                 [self = shared_from_this()] { self->save(); });
    });
  }

 private:
  [[nodiscard]] instant now() const { return context_.self->clock().now(); }

  /// Calls `proceed` if this run still has the workflow afterwards.
  template <class Request, class Proceed>
  void exchange(const Request& request, Proceed proceed, bool is_heartbeat = false) {
    is_saving_ = true;
    ask_key(instances_, claim_.id, save_timeout, request)
        .retry({.tries = 100, .is_repeatable = true})
        .within(is_heartbeat ? start_permit : save_timeout)
        .start(context_, [this, self = shared_from_this(), proceed, is_heartbeat,
                          sent = now()](caf::expected<workflow_record> record) {
          if (!record && is_heartbeat) return skip_heartbeat();
          is_saving_ = false;
          if (!record) return finish(std::move(record.error()));
          if (record->token != claim_.token) return finish(packed{});
          replace_tail(record_, known_entries_, std::move(*record));
          for (const auto& result : unsaved_.results) apply_result(record_, result, 0);
          permit_end_ = sent + start_permit;
          proceed();
        });
  }

  /// Running operations outlast an outage of the key, and do not wait for a node that has frozen.
  void skip_heartbeat() {
    ++record_.sequence;  // The heartbeat may have been saved.
    bulwark::detail::wait_then(context_.self, std::chrono::milliseconds{250}, [self = shared_from_this()] {
      self->is_saving_ = false;
      if (const auto wanted = bulwark::detail::time_for_step(self->context_, save_timeout); !wanted)
        return self->finish(wanted.error());
      self->advance();
    });
  }

  [[nodiscard]] bool has_changes() const {
    return !unsaved_.results.empty() || !unsaved_.entries.empty() || !unsaved_.refills.empty() ||
           unsaved_.action != run_action::proceed;
  }

  void save() {
    const bool is_heartbeat = claim_.is_direct() && !operations_.empty() && !has_changes();
    unsaved_.token = claim_.token;
    unsaved_.sequence = record_.sequence + 1;
    // Any other action may shorten the journal.
    const bool wants_tail = unsaved_.action == run_action::proceed && is_upgrade_finalized();
    unsaved_.known_entries = known_entries_ =
        wants_tail ? static_cast<std::uint32_t>(settled_entries(record_)) : 0;
    if (unsaved_.action >= run_action::pause_compensation)
      complain("paused " + record_.kind, "the workflow \"" + claim_.id + "\" is paused: " + unsaved_.problem);
    exchange(
        std::exchange(unsaved_, {}), [this] { advance(); }, is_heartbeat);
  }

  /// The function sees a result before it is saved, but the next operation waits for that.
  void advance() {
    if (is_saving_) return;
    const request_tracing::scope traced{context_.trace};
    if ((operations_.empty() || replay_->is_in_pool()) && !may_be_running_) {
      if (!replay_ || replay_->has_ended())
        replay_ = std::make_shared<bulwark::detail::workflow_replay>(names_, kind_, claim_.id);
      replay_->resume(record_, unsaved_,
                      [this](std::uint64_t number) { return operations_.contains(number); });
    }
    const bool must_release = may_be_running_ || names_.is_draining() ||
                              now() >= slice_end_ + (operations_.empty() ? duration::zero() : run_time_max);
    if (must_release && operations_.empty() && unsaved_.action == run_action::proceed)
      unsaved_.action = run_action::release;
    if (has_changes()) return save();
    if (record_.is_cancelling())
      for (auto& [number, running] : operations_) running.control->request_stop();
    if (must_release) return watch_workflow();
    if (now() >= permit_end_) return save();
    for (std::size_t position = 0; position < record_.journal.size(); ++position)
      if (const auto& entry = record_.journal[position];
          entry.is_runnable() && !operations_.contains(entry.number))
        start_operation({replay_, &replay_->operation_at(position), entry, record_.nonce, permit_end_,
                         record_.is_cancelling()});
    watch_workflow();
  }

  /// While this run is busy, the workflow's key does not tell it of the end of a backoff or of a child, nor
  /// of a cancellation.
  [[nodiscard]] bool needs_news() const {
    const auto awaits_key = [](const journal_entry& entry) {
      return entry.due_ms != 0 || (entry.task_count > 0 && entry.is_pending() && !entry.needs_worker());
    };
    const auto awaits_stop = [](const auto& running) { return running.second.control->is_token_in_use(); };
    return std::ranges::any_of(record_.journal, awaits_key) ||
           (!record_.is_cancelled && std::ranges::any_of(operations_, awaits_stop));
  }

  void watch_workflow() {
    if (std::exchange(is_watching_, true)) return;
    bulwark::detail::wait_then(context_.self, std::chrono::seconds{1}, [this, weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self || !callback_) return;
      is_watching_ = false;
      if (is_saving_) return;
      if (claim_.is_direct() || needs_news()) return save();
      watch_workflow();
    });
  }

  void start_operation(const operation_attempt& attempt) {
    if (attempt.is_cancelling) attempt.control->request_stop();
    const auto actor = spawn_operation_actor(context_.self->home_system());
    operations_.emplace(attempt.entry.number, running_operation{actor, attempt.control, attempt.entry.name});
    // A run outlasts a failed step, so the step itself is listed among the failed requests.
    using enum request_tracing::span_kind;
    const request_tracing::span span{context_.trace,
                                     attempt.entry.kind == entry_kind::step ? consumer : internal};
    const request_tracing::scope traced{span.context()};
    // It has no context, so that it cannot fail before this function has returned.
    under_step_policy(ask(actor, attempt.operation->options.timeout, attempt), attempt, now())
        .start(context_.self,
               [this, self = shared_from_this(), attempt, span](caf::expected<entry_result> result) {
                 if (!callback_) return;
                 const auto finished = operations_.extract(attempt.entry.number).mapped();
                 if (!result) abandon(finished);
                 if (!result && rejection_delay(result.error()))
                   result = attempt.step_failure(result.error());
                 if (!result && result.error() != service_error::fenced) {
                   may_be_running_ = true;
                   result = attempt.failure(describe_loss(attempt, result.error()));
                 }
                 if (result) end_span(span, attempt.entry, *result);
                 if (result) record(attempt.entry, std::move(*result));
                 advance();
               });
  }

  static void end_span(const request_tracing::span& span, const journal_entry& entry,
                       const entry_result& result) {
    if (result.failure == attempt_failure::postponed) return;
    const bool is_step = entry.kind == entry_kind::step;
    // A call that was refused has worked as intended. Its name is left out because it contains the key.
    const bool has_failed =
        result.state == entry_state::pending || (is_step && result.state == entry_state::failed);
    span.end(span.elapsed(), has_failed, [&] {
      return request_tracing::span_text{is_step ? "step " + entry.name : to_string(entry.kind),
                                        "attempt " + std::to_string(entry.failures + 1),
                                        has_failed ? result.problem : ""};
    });
  }

  void record(const journal_entry& entry, entry_result result) {
    if (auto problem = check_result_size(entry, result.value); !problem.empty())
      result = {result.nonce, result.number, entry_state::failed, {}, std::move(problem)};
    if (result.state == entry_state::pending) {
      const std::string fate =
          result.failure == attempt_failure::postponed ? "is postponed" : "failed and will be retried";
      complain("step of " + record_.kind + ' ' + fate,
               '"' + entry.name + "\" of the workflow \"" + claim_.id + "\" " + fate + ": " + result.problem);
    }
    apply_result(record_, result, 0);
    unsaved_.results.push_back(std::move(result));
  }

  void abandon(const running_operation& running) const {
    running.control->abandon("the step \"" + running.name + "\" of a workflow of the kind " + record_.kind);
    kill_now(running.actor);
  }

  void stop_operations() {
    for (const auto& [number, running] : std::exchange(operations_, {})) abandon(running);
  }

  void finish(caf::expected<packed> result) {
    stop_operations();
    replay_.reset();
    std::exchange(callback_, nullptr)(std::move(result));
  }

  const services names_;
  const std::shared_ptr<const workflow_kind> kind_;
  const claim_run claim_;
  const asking context_;
  later<packed>::taker callback_;
  const keyed_ref instances_ = names_.keyed(instance_service);
  workflow_record record_;  ///< It includes the unsaved results.
  update_run unsaved_;
  std::uint32_t known_entries_ = 0;  ///< The answer to the last request leaves these out.
  std::shared_ptr<bulwark::detail::workflow_replay> replay_;
  std::map<std::uint64_t, running_operation> operations_;  ///< The key is the number of the entry.
  instant permit_end_{};
  instant slice_end_{};
  bool is_saving_ = false;
  bool is_watching_ = false;
  /// An operation has timed out and may still use the function's stack, so only another run can continue.
  bool may_be_running_ = false;
};

}  // namespace

later<packed> run_workflow(const services& names, const std::shared_ptr<const workflow_kind>& kind,
                           const claim_run& claim) {
  return later<packed>{[=](const asking& context, later<packed>::taker callback) {
    std::make_shared<workflow_run>(names, kind, claim, context, std::move(callback))->begin();
  }};
}

}  // namespace bulwark::consensus::workflows
