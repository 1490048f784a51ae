// SPDX-License-Identifier: BSD-3-Clause
// What a supervisor is ordered: children at run time, changes, and the end of its tree.
#include <algorithm>
#include <memory>
#include <utility>

#include "bulwark/actors/stable_ref.hpp"
#include "supervisor_actor.hpp"

namespace bulwark {

namespace {

supervision_error translate(plan_error problem) {
  switch (problem) {
    case plan_error::none: return supervision_error::none;
    case plan_error::invalid_spec: return supervision_error::invalid_spec;
    case plan_error::not_found: return supervision_error::not_found;
    case plan_error::already_started: return supervision_error::already_started;
    case plan_error::already_present: return supervision_error::already_present;
    case plan_error::running: return supervision_error::running;
    case plan_error::restarting: return supervision_error::restarting;
    case plan_error::ending: return supervision_error::ending;
    case plan_error::simple_one_for_one: return supervision_error::simple_one_for_one;
  }
  return supervision_error::invalid_spec;
}

bool means_down(event_kind kind) {
  return kind == event_kind::exited || kind == event_kind::stopped || kind == event_kind::abandoned;
}

}  // namespace

caf::message_handler supervisor_actor::orders() {
  return {
      [this](start_child& order) { return on(order); },
      [this](start_pool_child& order) { return on(order); },
      [this](const terminate_child& order) { return on(order); },
      [this](const restart_child& order) { return on(order); },
      [this](const delete_child& order) { return on(order); },
      [this](change_supervisor& order) { return on(order); },
      [this](const stop_tree& order) { return on(order); },
      [this](which_children) { return list_children(); },
      [this](count_children) { return plan_.count_children(); },
      [this](const get_childspec& question) { return find_spec(question.id); },
      [this](const subscribe_events& order) { return on(order); },
      [this](const unsubscribe_events& order) { return on(order); },
  };
}

/// Why the plan does not take a new child.
std::string supervisor_actor::problem_of(const child_spec& spec) const {
  if (auto problem = validate_child(plan_.flags(), spec); !problem.empty()) return problem;
  for (const auto& needed : spec.depends_on)
    if (!plan_.find_child(needed))
      return "child \"" + spec.id + "\" depends on \"" + needed + "\", which does not exist";
  return {};
}

supervisor_actor::promised supervisor_actor::on(start_child& order) {
  reply_promise promise{this};
  std::vector<plan::effect> effects;
  // A pool refuses any child; its plan says so.
  if (auto problem = template_ ? "" : validate_below(plan_.flags(), order.what); !problem.empty()) {
    promise.deliver(caf::error{supervision_error::invalid_spec, std::move(problem)});
    return promise.later();
  }
  const auto refused = plan_.start_child(order.what.spec, now(), effects);
  if (refused != plan_error::none) {
    promise.deliver(refused == plan_error::invalid_spec
                        ? caf::error{supervision_error::invalid_spec, problem_of(order.what.spec)}
                        : caf::error{translate(refused)});
    return promise.later();
  }
  auto id = order.what.spec.id;
  member added{std::make_shared<const child>(std::move(order.what))};
  added.ref = added.what->ref;
  added.orders.push_back({open_order::kind::start, std::move(promise)});
  members_.emplace(std::move(id), std::move(added));
  perform_all(effects);
  return reply_promise::later();
}

supervisor_actor::promised supervisor_actor::on(start_pool_child& order) {
  reply_promise promise{this};
  std::vector<plan::effect> effects;
  auto id = plan_.start_pool_child(now(), effects);
  if (!id) {
    promise.deliver(
        caf::error{plan_.ending() ? supervision_error::ending : supervision_error::simple_one_for_one});
    return promise.later();
  }
  member added{template_};
  added.arguments = std::move(order.arguments);
  if (auto options = template_->ref_of_each) {
    if (options->name.empty()) options->name = path_of(*id);
    added.ref = make_stable_ref(home_system(), std::move(*options));
  }
  added.orders.push_back({open_order::kind::start, std::move(promise)});
  members_.emplace(std::move(*id), std::move(added));
  perform_all(effects);
  return reply_promise::later();
}

supervisor_actor::promised supervisor_actor::on(const terminate_child& order) {
  reply_promise promise{this};
  std::vector<plan::effect> effects;
  const auto refused = plan_.terminate_child(order.id, now(), effects);
  if (refused != plan_error::none) {
    promise.deliver(caf::error{translate(refused)});
    return promise.later();
  }
  const auto view = plan_.find_child(order.id);
  if (view && view->state == child_state::stopping) {
    members_.at(order.id).orders.push_back({open_order::kind::terminate, std::move(promise)});
  } else {
    promise.deliver(caf::ok_atom_v);
    if (const auto at = members_.find(order.id); at != members_.end())
      answer_not_started(at->second, "it was terminated before its start");
  }
  perform_all(effects);
  return reply_promise::later();
}

supervisor_actor::promised supervisor_actor::on(const restart_child& order) {
  reply_promise promise{this};
  std::vector<plan::effect> effects;
  const auto refused = plan_.restart_child(order.id, now(), effects);
  if (refused != plan_error::none) {
    promise.deliver(caf::error{translate(refused)});
    return promise.later();
  }
  members_.at(order.id).orders.push_back({open_order::kind::start, std::move(promise)});
  perform_all(effects);
  return reply_promise::later();
}

supervisor_actor::promised supervisor_actor::on(const delete_child& order) {
  reply_promise promise{this};
  std::vector<plan::effect> effects;
  const auto refused = plan_.delete_child(order.id, effects);
  perform_all(effects);
  if (refused == plan_error::none)
    promise.deliver(caf::ok_atom_v);
  else
    promise.deliver(caf::error{translate(refused)});
  return promise.later();
}

supervisor_actor::promised supervisor_actor::on(change_supervisor& order) {
  reply_promise promise{this};
  std::vector<child_spec> specs;
  std::string problem;
  if (!order.flags.retry_first_starts) order.flags.retry_first_starts = retries_first_starts_;
  for (const auto& one : order.children) {
    if (problem.empty()) problem = validate_below(order.flags, one);
    specs.push_back(one.spec);
  }
  if (problem.empty()) problem = plan_.change(order.flags, std::move(specs));
  if (!problem.empty()) {
    promise.deliver(caf::error{supervision_error::invalid_spec, std::move(problem)});
    return promise.later();
  }
  for (auto& one : order.children) {
    auto shared = std::make_shared<const child>(std::move(one));
    if (template_) {
      template_ = shared;
      for (auto& [id, existing] : members_) existing.what = shared;
    } else {
      auto& changed = members_[shared->spec.id];
      changed.what = shared;
      change_reference(changed, shared->spec.id, shared->ref);
    }
  }
  take(plan::tick{});  // it may have set children free
  promise.deliver(caf::ok_atom_v);
  return promise.later();
}

supervisor_actor::promised supervisor_actor::on(const stop_tree& order) {
  stop_requests_.emplace_back(this);
  if (!last_words_) last_words_ = shutdown_reason();
  take(plan::stop_all{std::chrono::milliseconds{order.within_ms}});
  return reply_promise::later();
}

caf::result<caf::ok_atom> supervisor_actor::on(const subscribe_events& order) {
  if (auto problem = feed_->subscribe(home_system(), order); !problem.empty())
    return caf::error{supervision_error::invalid_spec, std::move(problem)};
  return caf::ok_atom_v;
}

caf::result<caf::ok_atom> supervisor_actor::on(const unsubscribe_events& order) {
  if (!feed_->unsubscribe(order.subscriber)) return caf::error{supervision_error::not_found};
  return caf::ok_atom_v;
}

child_list supervisor_actor::list_children() const {
  child_list list;
  for (const auto& view : plan_.which_children())
    list.children.push_back(
        {view.id, members_.at(view.id).current, to_string(view.type), to_string(view.state)});
  return list;
}

caf::result<child_spec> supervisor_actor::find_spec(const std::string& id) const {
  const auto* spec = plan_.find_spec(id);
  if (!spec) return caf::error{supervision_error::not_found};
  return *spec;
}

// -- answers that had to wait ---------------------------------------------------------------------

[[gnu::hot]] void supervisor_actor::answer_orders(member& of, const supervision_event& event) {
  if (of.orders.empty()) return;
  if (event.kind == event_kind::ready) return answer_started(of, event.path);
  const bool failed = event.kind == event_kind::start_failed;
  if (!failed && !means_down(event.kind)) return;
  for (auto& [what, promise] : of.orders)
    if (what == open_order::kind::terminate) promise.deliver(caf::ok_atom_v);
  // Its group may bring it up yet; and one that was done before it was ready has not failed, see child_gone.
  const auto view = plan_.find_child(event.path);
  const bool stays_down = plan_.ending() || !view || view->state == child_state::down;
  if (stays_down && event.kind != event_kind::exited) answer_not_started(of, event.reason.text);
}

/// Nobody tries to start it any more.
void supervisor_actor::answer_not_started(member& of, const std::string& why) {
  for (auto& [what, promise] : std::exchange(of.orders, {}))
    if (what == open_order::kind::start) promise.deliver(caf::error{supervision_error::start_failed, why});
}

/// It is ready, or it is down without having failed.
void supervisor_actor::answer_started(member& of, const std::string& id) {
  if (of.orders.empty()) return;
  // A reference that was closed when the child was deleted does not come back with it.
  const bool by_reference = of.ref && of.current && ref_stats(of.ref).state != ref_state::closed;
  for (auto& [what, promise] : std::exchange(of.orders, {})) {
    if (what == open_order::kind::terminate)
      promise.deliver(caf::ok_atom_v);
    else
      promise.deliver(child_started{id, by_reference ? of.ref : of.current, of.info});
  }
}

}  // namespace bulwark
