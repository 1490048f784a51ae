// SPDX-License-Identifier: BSD-3-Clause
#include "policy_status.hpp"

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/part_metrics.hpp"
#include "trees/supervisor_actor.hpp"

namespace bulwark::policy_actors {

/// The node itself is healthy, so its warnings are only notes.
void policy_status::observe(const circuit_breaker& breaker) {
  const auto previous = std::exchange(state_, breaker.state());
  if (previous == state_) return;
  if (state_ == circuit_state::open) {
    const auto text = "the circuit of the policy \"" + name_ + "\" is open, because " + breaker.cause();
    process_warnings().warn({"circuit-" + name_, warning_level::note, text});
    // The failed trials of a long outage must not displace other events.
    if (previous == circuit_state::closed)
      emit(event_kind::circuit_opened, {exit_kind::failure, breaker.cause()});
  } else if (state_ == circuit_state::closed) {
    process_warnings().clear("circuit-" + name_);
    emit(event_kind::circuit_closed, {exit_kind::normal, "its trial calls succeeded"});
  }
}

void policy_status::emit(event_kind kind, exit_status reason) const {
  const auto handle = caf::actor_cast<caf::actor>(supervisor_);
  if (const auto* supervisor = actor_as<const supervisor_actor>(handle))
    supervisor->tell({.kind = kind,
                      .path = supervisor->path_of(name_),
                      .reason = std::move(reason),
                      .at = handle->home_system().clock().now()});
}

void policy_status::set_limiter_outage(const std::string& consequence) const {
  const auto subject = "limiter-" + name_;
  const auto text = "the limiter of the policy \"" + name_ + "\" is not available, so " + consequence;
  if (consequence.empty()) {
    process_warnings().clear(subject);
  } else if (process_warnings().warn({subject, warning_level::note, text})) {
    complain(subject, text);
  }
}

void policy_status::set_longest_call(duration length) const {
  const auto subject = "long-call-" + name_;
  if (length < std::chrono::minutes{1}) {
    process_warnings().clear(subject);
  } else {
    process_warnings().warn({subject, warning_level::note,
                             "a call has counted against the concurrency limit of the policy \"" + name_ +
                                 "\" for more than a minute"});
  }
}

void policy_status::publish(std::size_t running, std::size_t waiting) const {
  const auto sample = [this](const std::string& metric, const char* help, std::uint64_t value) {
    return metric_sample{"bulwark_policy_" + metric, help, "policy", name_, static_cast<double>(value)};
  };
  publish_part_metrics(
      "policy " + name_,
      {sample("circuit_state", "The state of the circuit: 0 closed, 1 open, 2 half-open.",
              static_cast<std::uint64_t>(state_)),
       sample("running_calls", "Calls in progress.", running),
       sample("waiting_calls", "Calls that wait for a limit.", waiting),
       sample("calls_total", "Calls that were let through.", calls),
       sample("failed_calls_total", "Calls that were let through and failed.", failures),
       sample("rejected_calls_total", "Calls that were rejected.", rejections),
       sample("denied_retries_total", "Failed calls for which the budget had no retry.", denied_retries),
       sample("hedges_total", "Slow calls that were started a second time.", hedges)});
}

void policy_status::clear() const {
  process_warnings().clear("circuit-" + name_);
  set_limiter_outage({});
  set_longest_call({});
  publish_part_metrics("policy " + name_, {});
}

}  // namespace bulwark::policy_actors
