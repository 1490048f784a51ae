// SPDX-License-Identifier: BSD-3-Clause
// The acts of a restart_plan: starting and stopping, alone or in order.
#include <algorithm>
#include <utility>

#include "bulwark/supervision/core/restart_plan.hpp"
#include "durations.hpp"

namespace bulwark {

// -- acts -----------------------------------------------------------------------------------------

void restart_plan::terminate(entry& child, turn& now) {
  starts_.erase(child.at);
  child.failed_at.reset();
  child.wanted = false;
  if (child.state == child_state::waiting) {
    clear_timer(child);
    settle(child, now);
  } else if (child.state != child_state::down) {
    begin_stop(child, now);
  }
}

void restart_plan::restart(entry& child, turn& now) {
  child.wanted = true;
  child.parked = false;
  child.not_before = now.now;
  if (child.state == child_state::waiting || child.state == child_state::down) {
    clear_timer(child);
    child.state = child_state::waiting;
    return settle(child, now);
  }
  if (!child.failed_at) child.failed_at = now.now;
  begin_stop(child, now);
}

[[gnu::hot]] void restart_plan::went_down(entry& child) {
  clear_timer(child);
  if (!stops_.empty()) stops_.erase(child.at);
  child.state = child_state::waiting;
  child.killing = false;
  child.fault.clear();
}

/// Decides what becomes of a child that is down. May drop it: `child` is not to be used afterwards.
[[gnu::hot]] void restart_plan::settle(entry& child, turn& now) {
  if (!child.wanted) {
    child.state = child_state::down;
    child.parked = false;
    child.late = false;
    child.once = false;
    child.failed_at.reset();  // whoever starts it again does not recover from that
    starts_.erase(child.at);
    awaiting_.erase(child.at);
    if (ending()) return;
    const bool dropped =
        child.spec->restart == restart_type::temporary || is_pool() || (child.dynamic && !child.served);
    now.effects.push_back(plan::child_gone{child.id, dropped});
    if (dropped) drop(child);
    return;
  }
  if (starts_.contains(child.at)) return;  // progress() starts it when it is its turn
  if (awaits_others(child))
    awaiting_.insert(child.at);
  else if (child.not_before <= now.now)
    start(child, now);
  else
    set_timer(child, child.not_before);
}

/// A restart that finds no token is put off until it has one. The token is drawn as late as possible, so that
/// a delay by back-off is no extra wait.
[[gnu::hot]] bool restart_plan::awaits_token(entry& child, turn& now) {
  if (!draw_token_ || !child.failed_at) return false;
  if (!child.token) child.token = draw_token_(now.now);
  if (*child.token <= now.now) {
    child.token.reset();
    return false;
  }
  child.not_before = *child.token;
  set_timer(child, child.not_before);
  return true;
}

[[gnu::hot]] void restart_plan::start(entry& child, turn& now) {
  if (awaits_token(child, now)) return;
  clear_timer(child);
  if (!awaiting_.empty()) awaiting_.erase(child.at);
  ++child.generation;
  child.state = child_state::starting;
  child.parked = false;
  child.started_at = now.now;
  if (child.spec->start_timeout > duration::zero())
    set_timer(child, later(now.now, child.spec->start_timeout));
  publish(child, event_kind::started, now);
  now.effects.emplace_back(plan::start_child{child.id, child.generation});
}

void restart_plan::begin_stop(entry& child, turn& now) {
  if (child.state == child_state::stopping) return;
  const auto& policy = child.spec->shutdown;
  const bool too_late = deadline_ && deadline_->kill_at <= now.now;
  if (policy.how == shutdown_policy::manner::brutal_kill || too_late) return kill(child, now);
  child.state = child_state::stopping;
  clear_timer(child);
  if (policy.how == shutdown_policy::manner::timed) set_timer(child, later(now.now, policy.limit));
  plan::stop_child order{child.id, child.generation, policy, std::nullopt};
  if (deadline_) order.within = (deadline_->kill_at - now.now) / 10 * 9;  // the rest is for its report
  now.effects.push_back(std::move(order));
}

void restart_plan::kill(entry& child, turn& now) {
  child.state = child_state::stopping;
  child.killing = true;
  const auto end = later(now.now, flags_.kill_limit);
  set_timer(child, deadline_ ? std::min(end, deadline_->end_at) : end);
  now.effects.push_back(plan::kill_child{child.id, child.generation});
}

void restart_plan::give_up(const std::string& reason, turn& now) {
  gave_up_ = reason;
  publish_end(event_kind::gave_up, reason, now);
  begin_end(now);
}

/// What children do once they are ready counts after the start, as in OTP: before they end their supervisor,
/// its parent is to hear that it had started.
void restart_plan::finish_start(turn& now) {
  if (phase_ != phase::starting) return;
  phase_ = phase::running;
  tell_ready(now);
}

void restart_plan::tell_ready(turn& now) {
  if (!std::exchange(told_ready_, true)) now.effects.push_back(plan::all_ready{});
}

void restart_plan::begin_end(turn& now) {
  phase_ = phase::ending;
  starts_.clear();
  awaiting_.clear();
  for (auto& [at, child] : children_) {
    child.wanted = false;
    if (child.state == child_state::waiting) {
      clear_timer(child);
      child.parked = false;
      child.state = child_state::down;
    } else if (child.state != child_state::down) {
      stops_.insert(at);
      if (is_pool()) begin_stop(child, now);  // they do not know each other: no order to keep
    }
  }
}

// -- what is due now ------------------------------------------------------------------------------

/// Goes on with an ordered stop, then with an ordered start, as far as possible without waiting.
[[gnu::hot]] void restart_plan::progress(turn& now) {
  if (!stops_.empty()) {
    if (!is_pool()) begin_stop(children_.at(*stops_.rbegin()), now);
    return;
  }
  if (phase_ == phase::ended || !orphans_.empty()) return;
  if (phase_ == phase::ending) {
    phase_ = phase::ended;
    timers_.clear();
    if (gave_up_.empty())
      now.effects.push_back(plan::stopped{shut_down_});
    else
      now.effects.push_back(plan::gave_up{gave_up_});
    return;
  }
  if (!awaiting_.empty()) progress_awaiting(now);
  if (starts_.empty()) return finish_start(now);
  progress_starts(now);
}

/// A restart that is no part of an ordered one waits for nobody but those that it depends on.
void restart_plan::progress_awaiting(turn& now) {
  for (auto next = awaiting_.begin(); next != awaiting_.end();) {
    auto& child = children_.at(*next);
    if (awaits_others(child)) {
      ++next;
      continue;
    }
    next = awaiting_.erase(next);
    settle(child, now);
  }
}

/// The first `start_width` of those that await nobody start or are on their way. Once nobody is left but
/// those whose first start is tried again, and those that wait for them, whoever is above need not wait any
/// more.
void restart_plan::progress_starts(turn& now) {
  auto slots = flags_.start_width;
  bool only_late = true;
  for (auto at = starts_.begin(); at != starts_.end() && slots > 0; ++at) {
    auto& next = children_.at(*at);
    if (next.state == child_state::waiting && awaits_others(next)) continue;
    --slots;
    only_late = only_late && next.late;
    if (next.state != child_state::waiting) continue;
    if (next.not_before <= now.now)
      start(next, now);
    else if (next.timer != next.not_before)
      set_timer(next, next.not_before);
  }
  const auto is_late = [](const auto& one) { return one.second.late; };
  if (only_late && !told_ready_ && std::ranges::any_of(children_, is_late)) tell_ready(now);
}

[[gnu::hot]] bool restart_plan::awaits_others(const entry& child) const {
  return std::ranges::any_of(child.spec->depends_on, [&](const std::string& id) {
    const auto found = by_id_.find(id);
    // One that was deleted and came back stands behind those who need it; they have done without it since.
    if (found == by_id_.end() || found->second > child.at) return false;
    const auto& needed = children_.at(found->second);
    return needed.wanted && needed.state != child_state::up;
  });
}

/// An event of the supervisor itself.
void restart_plan::publish_end(event_kind kind, const std::string& reason, turn& now) {
  supervision_event what;
  what.kind = kind;
  what.reason = {exit_kind::shutdown, reason};
  what.at = now.now;
  now.effects.push_back(plan::publish{std::move(what)});
}

[[gnu::hot, gnu::noinline]] supervision_event& restart_plan::publish(const entry& child, event_kind kind,
                                                                     turn& now) {
  // In place: a restart has four events, and to move them took a fifth of its time.
  auto& what = std::get<plan::publish>(now.effects.emplace_back(std::in_place_type<plan::publish>)).what;
  what.kind = kind;
  what.path = child.id;
  what.generation = child.generation;
  what.restarts = child.restarts;
  what.at = now.now;
  return what;
}

[[gnu::hot, gnu::flatten]] void restart_plan::publish(const entry& child, event_kind kind,
                                                      const exit_status& reason, turn& now) {
  publish(child, kind, now).reason = reason;
}

}  // namespace bulwark
