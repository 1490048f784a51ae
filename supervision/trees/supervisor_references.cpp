// SPDX-License-Identifier: BSD-3-Clause
// The stable references of a supervisor's children, and what became of the messages in their mailboxes.
#include "bulwark/actors/stable_ref.hpp"

#include <utility>

#include "supervisor_actor.hpp"

namespace bulwark {

[[gnu::hot]] void supervisor_actor::bind_reference(member& of, const std::string& id) {
  of.has_served = true;
  if (!of.ref) return;
  of.quarantined = ref_stats(of.ref).quarantined;
  bind(of.ref, of.current, plan_.find_spec(id)->mail, mandate_.get());
}

/// What comes from now on is for the next incarnation.
[[gnu::hot]] void supervisor_actor::hold_reference(member& of) {
  if (of.ref) unbind(of.ref, of.current);
  if (of.former_ref) vacate(std::exchange(of.former_ref, {}), of.current);
}

/// Whoever has the former reference reaches the incarnation that runs, but no later one.
void supervisor_actor::change_reference(member& of, const std::string& id, const caf::actor& next) {
  if (of.ref == next) return;
  if (of.former_ref && of.former_ref != next) vacate(of.former_ref, of.current);
  of.former_ref = std::exchange(of.ref, next);
  const auto view = plan_.find_child(id);
  if (view && view->state == child_state::up) return bind_reference(of, id);
  hold_reference(of);
  if (of.ref && view && view->state == child_state::down) vacate(of.ref, of.current);
}

/// Nobody will start a child again that is dropped: neither the next incarnation of this supervisor, nor
/// whoever tries once more after a start that failed.
bool supervisor_actor::is_over(const member& of) const { return template_ || (of.has_served && !of.initial); }

/// An actor leaves its mail before its end is told, so that the reference knows by now.
[[gnu::hot]] void supervisor_actor::report_quarantine(const member& of, const std::string& id,
                                                      const caf::error& reason) {
  if (of.ref && ref_stats(of.ref).quarantined > of.quarantined)
    take(plan::message_quarantined{id, of.generation, describe_exit(reason)});
}

void supervisor_actor::let_go(member& of, const std::string& id, bool for_good) {
  if (of.ref && for_good) {
    close(of.ref, caf::make_error(caf::exit_reason::unreachable));
  } else if (of.ref) {
    vacate(of.ref, of.current);
  }
  if (of.what->gone) call_hook(id, "gone", [&] { of.what->gone(for_good); });
}

}  // namespace bulwark
