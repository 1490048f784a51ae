// SPDX-License-Identifier: BSD-3-Clause
// Whom a supervisor tells what: events, functions of its children, and warnings of the process.
#include <string>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "supervisor_actor.hpp"

namespace bulwark {

void supervisor_actor::tell(const supervision_event& event) const {
  if (!mandate_->holds()) return;  // its successor tells what is so
  if (sink_) contain("the event sink of a supervisor", [&] { sink_(event); });
  feed_->publish(event);
}

/// Tells somebody else's function what became of his child. If that throws, the tree goes on.
void supervisor_actor::call_hook(const std::string& id, const char* which,
                                 const std::function<void()>& call) {
  const auto whose = "the function `" + std::string{which} + "` of " + path_of(id);
  const auto thrown = contain(whose.c_str(), call);
  if (thrown.empty()) return;
  supervision_event event;
  event.kind = event_kind::hook_failed;
  event.path = path_of(id);
  event.reason = {exit_kind::failure, "`" + std::string{which} + "` threw " + thrown};
  event.at = now();
  tell(event);
}

void supervisor_actor::on_blocked(const handler_blocked& news) {
  const auto found = incarnations_.find(news.who);
  const auto view = found == incarnations_.end() ? std::nullopt : plan_.find_child(found->second.id);
  if (!view) return;
  tell({.kind = news.is_over ? event_kind::unblocked : event_kind::blocked,
        .path = path_of(view->id),
        .reason = {exit_kind::normal, news.message},
        .generation = found->second.generation,
        .restarts = view->restarts,
        .at = now(),
        .blocked_for = news.length});
}

/// A child that does not serve, and not just for the moment, is something that whoever looks after the
/// process should know.
[[gnu::hot]] void supervisor_actor::judge(member& of, const supervision_event& event) {
  const bool fails = event.kind == event_kind::start_failed || event.kind == event_kind::parked;
  of.given_up = event.kind == event_kind::given_up || (of.given_up && event.kind != event_kind::started);
  if (event.kind == event_kind::ready) return stop_warning(of);
  if (!fails && event.kind != event_kind::given_up) return;
  const auto view = plan_.find_child(event.path);
  const bool is_awaited = view && (view->state == child_state::waiting || view->state == child_state::parked);
  if (plan_.ending() || (fails && !is_awaited)) return;
  of.warning = path_of(event.path);
  const auto* then = fails ? "; it is tried again" : "; it stays down until it is started by an order";
  process_warnings().warn({.about = of.warning,
                           .level = warning_level::problem,
                           .text = of.warning + " does not run: " + one_line(event.reason.text) + then});
}

[[gnu::hot]] void supervisor_actor::stop_warning(member& of) {
  if (!of.warning.empty()) process_warnings().clear(std::exchange(of.warning, {}));
}

}  // namespace bulwark
