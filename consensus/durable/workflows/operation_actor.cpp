// SPDX-License-Identifier: BSD-3-Clause
#include "operation_actor.hpp"

#include <openssl/sha.h>

#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handling_scope.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "jobs/thrown_failures.hpp"
#include "keyed/suspects.hpp"
#include "lease/lease_holder.hpp"
#include "transactions/transaction_attempt.hpp"

namespace bulwark::consensus::workflows {

namespace {

constexpr backoff_options transaction_delays{.initial = std::chrono::milliseconds{500},
                                             .max = std::chrono::seconds{30}};
/// The journal showed the entry as pending at most two seconds before the operation began. If an earlier run
/// has committed it since, the arbiter remembers that for longer than this.
constexpr duration transaction_timeout_max = bulwark::detail::name_retention_min * 3 / 4;

using attempt_ptr = std::shared_ptr<const operation_attempt>;
thread_local attempt_ptr running_attempt;

entry_result final_result(const operation_attempt& attempt, const caf::expected<packed>& outcome) {
  if (outcome) return {attempt.nonce, attempt.entry.number, entry_state::succeeded, with_schema(*outcome)};
  return {attempt.nonce,
          attempt.entry.number,
          entry_state::failed,
          {},
          shortened(error_sentence(outcome.error()))};
}

/// A step that has waited for long asks less often, because each attempt writes to the journal.
std::int64_t postponement_ms(const operation_attempt& attempt) {
  constexpr std::int64_t backoff_ms_min = 250, backoff_ms_max = 30'000;
  const auto age_ms = cluster_time().likely_ms - attempt.entry.started_ms;
  const auto backoff_ms = std::clamp(age_ms / 4, backoff_ms_min, backoff_ms_max);
  random_stream random{attempt.nonce + attempt.entry.number + static_cast<std::uint64_t>(age_ms)};
  return static_cast<std::int64_t>((0.5 + random.next01() / 2) * static_cast<double>(backoff_ms));
}

entry_result last_failure(const operation_attempt& attempt, const std::string& problem) {
  return {attempt.nonce, attempt.entry.number, entry_state::failed, {}, shortened(problem)};
}

caf::error error_for_step_exception() try { throw; } catch (const workflow_failed& refusal) {
  return jobs::final_failure(refusal);
} catch (...) {
  return error_of_exception(std::current_exception());
}

later<entry_result> run_step(const attempt_ptr& attempt) {
  const handling_scope for_crash_reports{attempt->replay->kind_name()};
  try {
    return jobs::converting_exceptions(attempt->operation->step(), error_for_step_exception)
        .then([attempt](const packed& value) { return final_result(*attempt, value); })
        .otherwise([attempt](const caf::error& cause) {
          if (const auto text = jobs::final_failure_text(cause)) return last_failure(*attempt, *text);
          *attempt->verdict = verdict_on(cause);
          return attempt->step_failure(cause);
        });
  } catch (const workflow_failed& refusal) {
    return last_failure(*attempt, refusal.what());
  } catch (...) {
    *attempt->verdict = call_verdict::failed;
    return attempt->failure(bulwark::detail::current_exception_text(), attempt_failure::handled);
  }
}

later<entry_result> run_named_transaction(caf::actor_system& system, const operation_attempt& attempt) {
  const auto& operation = *attempt.operation;
  // The arbiter forgets the name after a while, but only once the outcome has reached the journal.
  const auto announce = [&system, attempt](const caf::expected<packed>& outcome) {
    return message_to_workflow(system, attempt.replay->id, caf::make_message(final_result(attempt, outcome)));
  };
  auto body = operation.body;
  // Only a decision can end a transaction that keeps failing. An earlier commit takes precedence over it.
  if (attempt.is_cancelling && attempt.entry.failures > 0)
    body = [](const transaction&) {
      return caf::make_error(caf::sec::invalid_argument, std::string{"it was cancelled"});
    };
  auto options = operation.transaction;
  options.timeout = std::min(options.timeout, transaction_timeout_max);
  // The name then needs no partition but the workflow's. An earlier release may have used the plain name.
  const auto name =
      attempt.entry.has_opaque_key ? key_beside(attempt.replay->id, attempt.name()) : attempt.name();
  const auto has_lost_node = std::make_shared<bool>();
  return bulwark::detail::run_transaction({attempt.replay->names, name, operation.keys, body, options,
                                           value_limit(attempt.entry.branches), announce,
                                           attempt.entry.crashes, [has_lost_node] { *has_lost_node = true; }})
      .then([attempt](const packed& value) { return final_result(attempt, value); })
      .otherwise([attempt, has_lost_node](const caf::error& cause) {
        if (outcome_of(cause) == request_outcome::refused) return final_result(attempt, cause);
        return attempt.failure(error_sentence(cause),
                               *has_lost_node ? attempt_failure::node_lost : attempt_failure::not_handled);
      });
}

class operation_actor final : public service_actor {
 public:
  using service_actor::service_actor;

  const char* name() const override { return "a step of a workflow"; }

  caf::behavior make_behavior() override {
    return handlers(this, [this](const operation_attempt& attempt) -> later<entry_result> {
      if (clock().now() > attempt.start_by) return caf::make_error(service_error::fenced);
      // Callbacks that are still pending must not run once the workflow has moved on.
      return run(attempt).then([this](entry_result result) {
        quit();
        return result;
      });
    });
  }

  using service_actor::resume;
  /// A coroutine or a callback of the step may ask for its idempotency key in any turn.
  caf::resumable::resume_result resume(actor_host host, std::size_t throughput) override {
    auto outer = std::exchange(running_attempt, step_.lock());
    const auto result = service_actor::resume(host, throughput);
    running_attempt = std::move(outer);
    return result;
  }

 private:
  later<entry_result> run(const operation_attempt& attempt) {
    if (attempt.entry.kind != entry_kind::step) return run_named_transaction(home_system(), attempt);
    handler_watch().allow_blocking();
    step_ = running_attempt = std::make_shared<const operation_attempt>(attempt);
    attempt.control->enter_function();
    auto future = run_step(running_attempt);
    attempt.control->leave_function();
    return future;
  }

  std::weak_ptr<const operation_attempt> step_;
};

}  // namespace

entry_result operation_attempt::failure(const std::string& problem, attempt_failure kind) const {
  // A transaction is retried until it is decided, because an earlier attempt may have committed.
  const bool is_step = entry.kind == entry_kind::step;
  const bool is_last = is_step && entry.failures + 1 >= operation->options.attempts;
  random_stream random{nonce + entry.number + entry.failures};
  const auto delay = delay_after(entry.failures + 1, is_step ? operation->options.delays : transaction_delays,
                                 random.next01());
  if (!is_upgrade_finalized()) kind = attempt_failure::not_handled;
  auto delay_ms = whole_ms(delay);
  if (kind == attempt_failure::node_lost)
    delay_ms = std::max(delay_ms, crash_policy::delay_ms(entry.crashes + 1));
  const auto state = is_last ? entry_state::failed : entry_state::pending;
  entry_result result{nonce, entry.number, state, {}, shortened(problem), delay_ms, kind};
  result.is_problem_internal = is_upgrade_finalized();
  return result;
}

entry_result operation_attempt::step_failure(const caf::error& cause) const {
  auto result = failure(error_sentence(cause), classify_failure(cause));
  const auto rejected_for = rejection_delay(cause);
  const auto wanted_ms = whole_ms(rejected_for.value_or(bulwark::detail::retry_delay_in(error_text(cause))));
  result.retry_after_ms = std::max(result.retry_after_ms, wanted_ms);
  if (rejected_for && is_upgrade_finalized()) {
    result.state = entry_state::pending;
    result.failure = attempt_failure::postponed;
    result.retry_after_ms = wanted_ms + postponement_ms(*this);
  }
  return result;
}

std::string operation_attempt::idempotency_key() const {
  auto plain = name();
  if (!entry.has_opaque_key) return plain;
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(plain.data()), plain.size(), digest.data());
  constexpr std::string_view digits = "0123456789abcdef";
  std::string key;
  for (const auto byte : std::span{digest}.first<16>()) key.append({digits[byte / 16], digits[byte % 16]});
  return key;
}

caf::actor spawn_operation_actor(caf::actor_system& system) { return system.spawn<operation_actor>(); }

const operation_attempt* current_operation_attempt() { return running_attempt.get(); }

}  // namespace bulwark::consensus::workflows
