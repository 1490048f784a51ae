// SPDX-License-Identifier: BSD-3-Clause
// The events of a restart_plan: what happened to a child, or to time.
#include "bulwark/supervision/core/restart_plan.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "durations.hpp"

namespace bulwark {

[[gnu::hot]] void restart_plan::step(const plan::event& event, instant now,
                                     std::vector<plan::effect>& effects) {
  if (phase_ == phase::ended) return;
  turn at{now, effects};
  // The two events of a restart do not go by the visitor's table, whose functions lie anywhere.
  if (const auto* exited = std::get_if<plan::child_exited>(&event))
    on(*exited, at);
  else if (const auto* ready = std::get_if<plan::child_ready>(&event))
    on(*ready, at);
  else
    std::visit([&](const auto& what) { on(what, at); }, event);
  progress(at);
}

// -- events ---------------------------------------------------------------------------------------

void restart_plan::on(const plan::start_all&, turn&) {
  if (phase_ != phase::idle) return;
  phase_ = phase::starting;
  for (auto& [at, child] : children_) {
    child.wanted = true;
    child.state = child_state::waiting;
    starts_.insert(at);
  }
}

[[gnu::hot]] void restart_plan::on(const plan::child_ready& event, turn& now) {
  auto* child = incarnation(event.id, event.generation);
  if (!child || child->state != child_state::starting) return;
  const bool starts_anew = stops_.contains(child->at);  // with its group, when that has been stopped
  clear_timer(*child);
  if (!starts_anew && !starts_.empty()) starts_.erase(child->at);
  child->state = child_state::up;
  child->served = true;
  child->late = false;
  child->once = false;
  child->ready_at = now.now;
  child->progress = 0;
  watch_progress(*child, now.now);
  publish(*child, event_kind::ready, now);
  if (starts_anew || !child->failed_at) return;
  ++child->restarts;
  auto& news = publish(*child, event_kind::restarted, now);
  news.reason.kind = child->last_kind;
  news.reason.text = child->last_reason;
  news.t_fail = child->started_at - *child->failed_at;
  news.t_recover = now.now - child->started_at;
  news.t_restart = news.t_fail + news.t_recover;
  child->failed_at.reset();
}

void restart_plan::on(const plan::start_failed& event, turn& now) {
  auto* child = incarnation(event.id, event.generation);
  if (!child) return;
  if (child->state == child_state::starting)
    attempt_failed(*child, event.reason, now);
  else if (child->state == child_state::stopping)
    exited_while_stopping(*child, event_kind::stopped, event.reason, now);
}

void restart_plan::on(const plan::start_ignored& event, turn& now) {
  auto* child = incarnation(event.id, event.generation);
  if (!child) return;
  const exit_status nothing{exit_kind::normal, "ignored"};
  if (child->state == child_state::stopping)
    return exited_while_stopping(*child, event_kind::stopped, nothing, now);
  child->last_reason = nothing.text;
  child->last_kind = nothing.kind;
  child->served = true;
  child->late = false;
  child->once = false;
  child->failed_at.reset();
  child->wanted = false;
  went_down(*child);
  settle(*child, now);
}

void restart_plan::on(const plan::child_resumed& event, turn& now) {
  if (const auto* child = incarnation(event.id, event.generation))
    publish(*child, event_kind::resumed, event.reason, now);
}

void restart_plan::on(const plan::message_quarantined& event, turn& now) {
  if (const auto* child = incarnation(event.id, event.generation))
    publish(*child, event_kind::quarantined, event.reason, now);
}

void restart_plan::on(const plan::progress_seen& event, turn& now) {
  auto* child = incarnation(event.id, event.generation);
  if (!child || child->state != child_state::up) return;
  const auto limit = child->spec->progress_limit;
  const bool within_a_message = event.count % 2 == 1;
  if (event.count != child->progress || !within_a_message) {
    child->progress = event.count;
    child->head_start = std::min(event.busy_for, limit / looks_per_limit);
    child->progress_at = now.now - child->head_start;
    child->looks_in_vain = 0;
    return;
  }
  // By the clock alone, a process that stood still would find its children stuck where they were.
  const bool looked_enough = ++child->looks_in_vain >= looks_per_limit;
  // The last look comes just when its time is over.
  if (child->looks_in_vain == looks_per_limit - 1) watch_progress(*child, now.now - child->head_start);
  if (limit == duration::zero() || !looked_enough || now.now - child->progress_at < limit) return;
  const exit_status reason{exit_kind::failure, "it did not finish a message within " + in_milliseconds(limit),
                           "hung"};
  publish(*child, event_kind::hung, reason, now);
  now.effects.push_back(plan::kill_child{child->id, child->generation});
  now.effects.push_back(plan::abandoned{child->id, child->generation});
  failed(*child, reason, now);
}

[[gnu::hot]] void restart_plan::on(const plan::child_exited& event, turn& now) {
  auto* child = incarnation(event.id, event.generation);
  if (!child) return;
  switch (child->state) {
    case child_state::up: return exited_by_itself(*child, event.reason, now);
    case child_state::stopping: return exited_while_stopping(*child, event_kind::stopped, event.reason, now);
    default: break;
  }
  // It ended before it was ready. One that may end and was simply done has nothing to serve: that is no
  // failure.
  if (event.reason.kind == exit_kind::normal && child->spec->restart != restart_type::permanent) {
    child->served = true;
    exited_by_itself(*child, event.reason, now);
  } else {
    attempt_failed(*child, event.reason, now);
  }
}

void restart_plan::on(const plan::orphaned& event, turn&) {
  if (!ending() || !deadline_) return;
  orphans_.insert(event.path);
  timers_.emplace(deadline_->end_at, whole_plan);
}

void restart_plan::on(const plan::orphan_ended& event, turn&) { orphans_.erase(event.path); }

void restart_plan::on(const plan::stop_all& event, turn& now) {
  if (event.within) {
    const deadline asked{later(now.now, *event.within / 4 * 3), later(now.now, *event.within)};
    const auto before = deadline_.value_or(asked);
    deadline_ = deadline{std::min(before.kill_at, asked.kill_at), std::min(before.end_at, asked.end_at)};
    timers_.emplace(deadline_->kill_at, whole_plan);
    if (!orphans_.empty()) timers_.emplace(deadline_->end_at, whole_plan);
  }
  if (!ending()) begin_end(now);
}

void restart_plan::on(const plan::terminate& event, turn& now) {
  if (auto* child = find(event.id); child && !ending()) terminate(*child, now);
}

void restart_plan::on(const plan::restart& event, turn& now) {
  if (auto* child = find(event.id); child && !ending() && phase_ != phase::idle) restart(*child, now);
}

void restart_plan::on(const plan::tick&, turn& now) {
  while (!timers_.empty() && timers_.begin()->first <= now.now) {
    if (timers_.begin()->second == whole_plan) {
      timers_.erase(timers_.begin());
      on_deadline(now);
      continue;
    }
    auto& child = children_.at(timers_.begin()->second);
    clear_timer(child);
    on_due(child, now);
  }
}

void restart_plan::on_due(entry& child, turn& now) {
  switch (child.state) {
    case child_state::waiting: return settle(child, now);
    case child_state::starting:
      child.fault = "not ready within " + in_milliseconds(child.spec->start_timeout);
      return kill(child, now);
    case child_state::stopping:
      if (!child.killing) return kill(child, now);
      now.effects.push_back(plan::abandoned{child.id, child.generation});
      return exited_while_stopping(child, event_kind::abandoned, {exit_kind::killed, "abandoned"}, now);
    case child_state::up:
      watch_progress(child, now.now);
      now.effects.push_back(plan::check_progress{child.id, child.generation});
      return;
    case child_state::parked:
    case child_state::down: return;
  }
}

/// The time for an orderly stop is over: whoever is left is killed, all at once. Or all time is over, and
/// nobody waits for orphans any more.
void restart_plan::on_deadline(turn& now) {
  for (const auto at : stops_) {
    auto& child = children_.at(at);
    if (!child.killing)
      kill(child, now);
    else if (!child.timer || *child.timer > deadline_->end_at)
      set_timer(child, deadline_->end_at);  // it was killed before all had to end by then
  }
  if (now.now < deadline_->end_at) return;
  for (const auto& path : std::exchange(orphans_, {})) {
    supervision_event what;
    what.kind = event_kind::abandoned;
    what.path = path;
    what.reason = {exit_kind::killed, "abandoned"};
    what.at = now.now;
    now.effects.push_back(plan::publish{std::move(what)});
    now.effects.push_back(plan::abandoned{path, 0});
  }
}

}  // namespace bulwark
