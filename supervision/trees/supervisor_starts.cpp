// SPDX-License-Identifier: BSD-3-Clause
// How a supervisor makes an incarnation of a child.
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

[[gnu::hot]] start_result supervisor_actor::run_start(const member& of, const std::string& id,
                                                      std::optional<exit_status>& problem) {
  const auto self = caf::actor_cast<caf::actor>(this);
  const start_scope scope{mandate_, id};
  const long_stretch may_wait;
  try {
    auto result = of.what->start_with ? of.what->start_with(home_system(), self, of.arguments)
                                      : of.what->start(home_system(), self);
    if (!result.handle && !result.ignored) problem = {exit_kind::failure, "its start function gave no actor"};
    return result;
  } catch (...) {
    problem = describe_exit(error_of_exception(std::current_exception()));
  }
  return {};
}

[[gnu::hot]] void supervisor_actor::perform(const plan::start_child& effect) {
  if (!mandate_->holds()) return;  // its kill is on its way, and a successor may be at work
  if (sole_ && !sole_->holds()) {
    exit_status reason{exit_kind::failure, "something that was given up may still act"};
    events_.emplace_back(plan::start_failed{effect.id, effect.generation, std::move(reason)});
    return;
  }
  auto* const found = find_member(effect.id);
  BULWARK_INVARIANT(found);
  auto& one = *found;
  if (one.what->recovery) {
    const auto tell = [sink = sink_, feed = feed_](const supervision_event& event) {
      if (sink) contain("the event sink of a supervisor", [&] { sink(event); });
      feed->publish(event);
    };
    one.what->recovery->report_to(tell, path_of(effect.id));
  }
  std::optional<exit_status> problem;
  auto result = run_start(one, effect.id, problem);
  if (problem) {
    events_.emplace_back(plan::start_failed{effect.id, effect.generation, std::move(*problem)});
    return;
  }
  if (result.ignored) {
    events_.emplace_back(plan::start_ignored{effect.id, effect.generation});
    return;
  }
  one.current = std::move(result.handle);
  one.service = actor_as<service_actor>(one.current);
  if (one.service) one.service->handler_watch().report_to(address());
  one.info = std::move(result.info);
  one.generation = effect.generation;
  if (one.what->spec.restart == restart_type::temporary) forget_start(one);
  add_incarnation(one, effect.id);
  watch_end(one.current, address());
  if (!one.what->spec.rules.empty()) pass_over_failures(one, effect.id);
  if (!one.what->reports_ready) events_.emplace_back(plan::child_ready{effect.id, effect.generation});
}

/// A temporary child is never started again. So what its start was given goes as soon as that is done, as in
/// OTP: there may be many, and they may live long.
void supervisor_actor::forget_start(member& of) {
  of.arguments = {};
  if (template_ || of.initial) return;  // others share it
  child rest;
  rest.spec = of.what->spec;
  rest.ref = of.what->ref;
  rest.reports_ready = of.what->reports_ready;
  rest.gone = of.what->gone;
  rest.abandoned = of.what->abandoned;
  rest.recovery = of.what->recovery;
  of.what = std::make_shared<const child>(std::move(rest));
}

/// Lets the incarnation itself go on after the failures that its rules say so of: only it can.
void supervisor_actor::pass_over_failures(const member& of, const std::string& id) {
  const auto& spec = of.what->spec;
  const auto resumes = [](const failure_rule& rule) { return rule.then == directive::resume; };
  if (!of.service || std::ranges::none_of(spec.rules, resumes)) return;
  of.service->pass_over_failures(
      [spec, id, generation = of.generation, self = address()](const exit_status& failure) {
        if (spec.decide(failure) != directive::resume) return false;
        if (const auto supervisor = caf::actor_cast<caf::actor>(self))
          caf::anon_send(supervisor,
                         failure_passed_over{id, generation, failure.text, failure.category, failure.code});
        return true;
      });
}

}  // namespace bulwark
