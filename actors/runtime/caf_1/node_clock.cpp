// SPDX-License-Identifier: BSD-3-Clause
#include "node_clock.hpp"

#include <algorithm>
#include <caf/disposable.hpp>
#include <utility>

namespace bulwark {

void node_clock::run() {
  serve_until_stopped([this] {
    while (const auto due = take_due()) due.mapped().run();
  });
}

void node_clock::cancel_all() {
  timers cancelled;
  const std::lock_guard guard{mutex_};
  cancelled.swap(timers_);
}

/// A cancelled timer counts as due, so that it causes no wake-up later.
node_clock::timers::node_type node_clock::take_due() {
  const auto current_time = now();
  const std::lock_guard guard{mutex_};
  if (timers_.empty()) return {};
  const auto first = timers_.begin();
  return first->first <= current_time || first->second.disposed() ? timers_.extract(first)
                                                                  : timers::node_type{};
}

caf::disposable node_clock::schedule(time_point when, caf::action action) {
  auto handle = action.as_disposable();
  timers cancelled;
  const std::lock_guard guard{mutex_};
  if (stopping_) return handle;
  if (timers_.size() >= sweep_at_) sweep_into(cancelled);
  insert(when, std::move(action));
  return handle;
}

void node_clock::sweep_into(timers& cancelled) {
  for (auto next = timers_.begin(); next != timers_.end();)
    if (const auto timer = next++; timer->second.disposed())
      cancelled.insert(cancelled.end(), timers_.extract(timer));
  sweep_at_ = std::max(first_sweep_at, 2 * timers_.size());
}

}  // namespace bulwark
