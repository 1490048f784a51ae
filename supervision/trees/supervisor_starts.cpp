// SPDX-License-Identifier: BSD-3-Clause
// This file implements how a supervisor starts an incarnation of a child.
#include <algorithm>
#include <utility>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/child_end.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/short_turn.hpp"
#include "start_scope.hpp"
#include "supervisor_actor.hpp"

namespace bulwark {

[[gnu::hot]] start_result supervisor_actor::run_start(const member& entry, const std::string& id,
                                                      std::optional<exit_status>& problem) {
  const auto self = caf::actor_cast<caf::actor>(this);
  const start_scope scope{mandate_, id};
  const long_stretch may_wait;
  try {
    auto result = entry.what->start_with ? entry.what->start_with(home_system(), self, entry.arguments)
                                         : entry.what->start(home_system(), self);
    if (!result.handle && !result.ignored)
      problem = {exit_kind::failure, "its start function returned no actor"};
    return result;
  } catch (...) {
    problem = describe_exit(error_of_exception(std::current_exception()));
  }
  return {};
}

[[gnu::hot]] void supervisor_actor::perform(const plan::start_child& effect) {
  if (!mandate_->holds()) return;  // This supervisor is being killed, and a successor may be running.
  if (sole_ && !sole_->holds()) {
    exit_status reason{exit_kind::failure, "an abandoned actor may still be running"};
    events_.emplace_back(plan::start_failed{effect.id, effect.generation, std::move(reason)});
    return;
  }
  auto* const found = find_member(effect.id);
  BULWARK_INVARIANT(found);
  auto& entry = *found;
  if (entry.what->recovery) {
    const auto publish_event = [sink = sink_, feed = feed_](const supervision_event& event) {
      if (sink) contain("the event sink of a supervisor", [&] { sink(event); });
      feed->publish(event);
    };
    entry.what->recovery->report_to(publish_event, path_of(effect.id));
  }
  std::optional<exit_status> problem;
  auto result = run_start(entry, effect.id, problem);
  if (problem) {
    events_.emplace_back(plan::start_failed{effect.id, effect.generation, std::move(*problem)});
    return;
  }
  if (result.ignored) {
    events_.emplace_back(plan::start_ignored{effect.id, effect.generation});
    return;
  }
  entry.current = std::move(result.handle);
  entry.service = actor_as<service_actor>(entry.current);
  if (entry.service) entry.service->handler_watch().report_to(address());
  entry.info = std::move(result.info);
  entry.generation = effect.generation;
  if (entry.what->spec.restart == restart_type::temporary) forget_start(entry);
  add_incarnation(entry, effect.id);
  watch_end(entry.current, address());
  if (!entry.what->spec.rules.empty()) pass_over_failures(entry, effect.id);
  if (!entry.what->reports_ready) events_.emplace_back(plan::child_ready{effect.id, effect.generation});
}

/// A temporary child is never restarted, so its start function and arguments are released after the start, as
/// in OTP. There may be many such children, and they may live long.
void supervisor_actor::forget_start(member& entry) {
  entry.arguments = {};
  if (template_ || entry.initial) return;  // The definition is shared.
  child reduced;
  reduced.spec = entry.what->spec;
  reduced.ref = entry.what->ref;
  reduced.reports_ready = entry.what->reports_ready;
  reduced.gone = entry.what->gone;
  reduced.abandoned = entry.what->abandoned;
  reduced.recovery = entry.what->recovery;
  entry.what = std::make_shared<const child>(std::move(reduced));
}

/// Installs the `resume` rules in the child itself, because only the child can continue after a failure.
void supervisor_actor::pass_over_failures(const member& entry, const std::string& id) {
  const auto& spec = entry.what->spec;
  const auto resumes = [](const failure_rule& rule) { return rule.then == directive::resume; };
  if (!entry.service || std::ranges::none_of(spec.rules, resumes)) return;
  entry.service->pass_over_failures(
      [spec, id, generation = entry.generation, self = address()](const exit_status& failure) {
        if (spec.decide(failure) != directive::resume) return false;
        if (const auto supervisor = caf::actor_cast<caf::actor>(self))
          caf::anon_send(supervisor,
                         failure_passed_over{id, generation, failure.text, failure.category, failure.code});
        return true;
      });
}

}  // namespace bulwark
