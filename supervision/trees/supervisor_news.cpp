// SPDX-License-Identifier: BSD-3-Clause
// This file implements a supervisor's notifications: events, child hooks and process warnings.
#include <string>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "supervisor_actor.hpp"

namespace bulwark {

void supervisor_actor::tell(const supervision_event& event) const {
  if (!mandate_->holds()) return;  // The successor reports the current state.
  if (sink_) contain("the event sink of a supervisor", [&] { sink_(event); });
  feed_->publish(event);
}

/// Calls a user's hook for a child. An exception from the hook does not affect the tree.
void supervisor_actor::call_hook(const std::string& id, const char* hook_name,
                                 const std::function<void()>& call) {
  const auto source = "the function `" + std::string{hook_name} + "` of " + path_of(id);
  const auto thrown = contain(source.c_str(), call);
  if (thrown.empty()) return;
  supervision_event event;
  event.kind = event_kind::hook_failed;
  event.path = path_of(id);
  event.reason = {exit_kind::failure, "`" + std::string{hook_name} + "` threw " + thrown};
  event.at = now();
  tell(event);
}

void supervisor_actor::on_blocked(const handler_blocked& report) {
  const auto found = incarnations_.find(report.who);
  const auto view = found == incarnations_.end() ? std::nullopt : plan_.find_child(found->second.id);
  if (!view) return;
  tell({.kind = report.is_over ? event_kind::unblocked : event_kind::blocked,
        .path = path_of(view->id),
        .reason = {exit_kind::normal, report.message},
        .generation = found->second.generation,
        .restarts = view->restarts,
        .at = now(),
        .blocked_for = report.length});
}

/// Raises a warning for the operator if a child is down for longer than an ordinary restart.
[[gnu::hot]] void supervisor_actor::judge(member& entry, const supervision_event& event) {
  const bool fails = event.kind == event_kind::start_failed || event.kind == event_kind::parked;
  entry.given_up =
      event.kind == event_kind::given_up || (entry.given_up && event.kind != event_kind::started);
  if (event.kind == event_kind::ready) return stop_warning(entry);
  if (!fails && event.kind != event_kind::given_up) return;
  const auto view = plan_.find_child(event.path);
  const bool is_awaited = view && (view->state == child_state::waiting || view->state == child_state::parked);
  if (plan_.ending() || (fails && !is_awaited)) return;
  entry.warning = path_of(event.path);
  const auto* next_step = fails ? "; it will be retried" : "; it stays down until it is restarted explicitly";
  process_warnings().warn(
      {.about = entry.warning,
       .level = warning_level::problem,
       .text = entry.warning + " does not run: " + one_line(event.reason.text) + next_step});
}

[[gnu::hot]] void supervisor_actor::stop_warning(member& entry) {
  if (!entry.warning.empty()) process_warnings().clear(std::exchange(entry.warning, {}));
}

}  // namespace bulwark
