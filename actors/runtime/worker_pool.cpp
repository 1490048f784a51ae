// SPDX-License-Identifier: BSD-3-Clause
// This file assigns jobs to threads.
#include "worker_pool.hpp"

#include <unistd.h>

#include <utility>

namespace bulwark {

worker_pool::worker_pool(client& jobs, const worker_pool_options& options)
    : client_{jobs},
      options_{options},
      lanes_{lane_state{{options.width, options.spares_max}},
             lane_state{{options.width, options.spares_max}}} {}

void worker_pool::start() {
  while (workers_.size() < lanes_.size() * options_.width) add_worker();
  monitor_ = std::thread{[this] { client_.host_thread("bulwark.monitor", [this] { monitor(); }); }};
}

/// The lock is held for tens of nanoseconds, so spinning is cheaper than sleeping and being woken.
[[gnu::hot]] worker_pool::pool_lock worker_pool::lock() {
  pool_lock guard{mutex_, std::try_to_lock};
  for (int attempts = 0; !guard && attempts < 100; ++attempts) (void)guard.try_lock();
  if (!guard) guard.lock();
  return guard;
}

void worker_pool::add_worker() {
  std::list<worker> added(1);
  auto& runner = added.front();
  runner.pool = this;
  runner.thread =
      std::thread{[this, &runner] { client_.host_thread("bulwark.worker", [&] { work(runner); }); }};
  workers_.splice(workers_.end(), added);
}

// -- queueing ---------------------------------------------------------------------------------------------

[[gnu::hot]] void worker_pool::push(job task, lane to, bool turn_ends) {
  auto* const self = this_worker && this_worker->pool == this ? this_worker : nullptr;
  if (self && may_hand_over(*self, to, turn_ends)) {
    // The monitor uses the opposite order before it sleeps, so at least one side sees the other.
    self->handed_over[to].store(task);
    if (!check_pending_.load()) dispatch(lock(), true);
  } else if (this_gathering && (!this_gathering->pool_ || this_gathering->pool_ == this)) {
    const auto guard = lock();
    enqueue(task, to);
    this_gathering->pool_ = this;
  } else {
    auto guard = lock();
    if (self) enqueue_handed_over(*self);
    enqueue(task, to);
    dispatch(std::move(guard), to == user_lane);
  }
  if (self && !std::exchange(self->has_pushed, true) && !turn_ends)
    self->pushed_at = std::chrono::steady_clock::now();
}

[[gnu::hot]] void worker_pool::push_unhurried(job task) {
  if (!this_worker || this_worker->pool != this) return push(task, system_lane);
  auto guard = lock();
  deferred_.push_back(task);
  dispatch(std::move(guard), true);
}

worker_pool::gathering::~gathering() {
  this_gathering = nullptr;
  if (pool_) pool_->dispatch(pool_->lock(), false);
}

[[gnu::hot]] bool worker_pool::may_hand_over(const worker& self, lane to, bool turn_ends) const {
  if (self.has_pushed || lanes_[to].has_jobs.load(std::memory_order_relaxed)) return false;
  if (turn_ends) return true;
  // System jobs must not depend on a prediction about user code.
  if (self.active_lane == user_lane && to == system_lane) return false;
  return history_.ends_soon(self.current.load(std::memory_order_relaxed));
}

[[gnu::hot]] void worker_pool::expect_long_turn() {
  auto* const self = this_worker;
  if (!self || (!self->handed_over[system_lane].load() && !self->handed_over[user_lane].load())) return;
  auto guard = self->pool->lock();
  self->pool->enqueue_handed_over(*self);
  self->pool->dispatch(std::move(guard), false);
}

[[gnu::hot]] void worker_pool::enqueue(job task, lane to) {
  lanes_[to].jobs.push_back(task);
  lanes_[to].has_jobs.store(true, std::memory_order_relaxed);
}

[[gnu::hot]] void worker_pool::enqueue_handed_over(worker& runner) {
  for (const auto to : all_lanes)
    if (runner.handed_over[to].load())
      if (const auto task = runner.handed_over[to].exchange(nullptr)) enqueue(task, to);
}

[[gnu::hot]] void worker_pool::enqueue_deferred() {
  for (const auto task : deferred_) enqueue(task, system_lane);
  deferred_.clear();
}

[[gnu::hot]] worker_pool::job worker_pool::take_first(lane from) {
  auto& jobs = lanes_[from].jobs;
  const auto first = jobs.front();
  jobs.pop_front();
  lanes_[from].has_jobs.store(!jobs.empty(), std::memory_order_relaxed);
  return first;
}

[[gnu::hot]] std::optional<worker_pool::lane> worker_pool::next_lane() const {
  for (const auto lane_id : all_lanes) {
    const auto& state = lanes_[lane_id];
    if (!state.jobs.empty() && state.budget.may_begin() && (!stopping_ || state.last_turns > 0))
      return lane_id;
  }
  return std::nullopt;
}

/// Returns whether jobs are waiting that could start if the running turns were marked as blocked.
[[gnu::hot]] bool worker_pool::is_starved(lane lane_id) const {
  const auto& state = lanes_[lane_id];
  return !state.jobs.empty() && !state.budget.may_begin() && !state.budget.is_spent();
}

/// Restores both invariants after any change, and releases the lock before the system calls that this takes.
[[gnu::hot]] void worker_pool::dispatch(pool_lock guard, bool needs_check) {
  worker* to_wake = nullptr;
  if (!waking_ && !idle_.empty() && next_lane()) {
    to_wake = waking_ = idle_.back();
    idle_.pop_back();
    ++wakeups_;
  }
  const bool sets_alarm =
      !check_pending_ && (needs_check || is_starved(system_lane) || is_starved(user_lane));
  if (sets_alarm) check_pending_ = true;
  guard.unlock();
  if (to_wake) to_wake->spot.call();
  if (sets_alarm) alarm_.ring_in(check_interval);  // This overlaps with the other thread's wake-up.
}

// -- worker threads ---------------------------------------------------------------------------------------

[[gnu::hot]] void worker_pool::work(worker& self) {
  this_worker = &self;
  auto guard = lock();
  self.id = ::gettid();
  while (const auto first = await_job(self, std::exchange(guard, {}))) {
    const auto unfinished = run_turns(self, first);
    guard = lock();
    const auto from = *std::exchange(self.active_lane, std::nullopt);
    lanes_[from].budget.end(self.is_blocked);
    self.is_blocked.store(false, std::memory_order_relaxed);
    enqueue_handed_over(self);
    if (unfinished) enqueue(unfinished, from);
  }
  this_worker = nullptr;
}

/// Returns null if the thread must exit.
[[gnu::hot]] worker_pool::job worker_pool::await_job(worker& self, pool_lock guard) {
  while (!self.is_dismissed) {
    if (!deferred_.empty() && !next_lane()) enqueue_deferred();
    if (const auto from = next_lane()) {
      if (stopping_) --lanes_[*from].last_turns;
      lanes_[*from].budget.begin();
      self.active_lane = from;
      const auto first = take_first(*from);
      dispatch(std::move(guard), from == user_lane);
      return first;
    }
    if (stopping_) break;
    idle_.push_back(&self);
    dispatch(std::move(guard), false);
    self.spot.wait();
    guard = lock();
    if (waking_ == &self) waking_ = nullptr;
  }
  return nullptr;
}

/// Runs jobs without the lock as long as each hands over to the next and no job waits in their lane. Returns
/// the last job if it needs another turn.
[[gnu::hot]] worker_pool::job worker_pool::run_turns(worker& self, job first) {
  const auto own_lane = *self.active_lane;
  for (auto task = first; task; task = self.handed_over[own_lane].exchange(nullptr)) {
    self.current.store(task, std::memory_order_release);
    const bool wants_more = client_.run(task);
    self.current.store(nullptr);  // inspect_turn() uses the opposite order.
    while (self.is_inspected.load()) std::this_thread::yield();
    if (!wants_more) client_.release(task);
    self.turns.store(self.turns.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    if (self.pushed_at) history_.note(task, std::chrono::steady_clock::now() - *self.pushed_at);
    self.pushed_at.reset();
    self.has_pushed = false;
    if (wants_more) return task;
    if (self.is_blocked || lanes_[own_lane].has_jobs || stopping_) break;
  }
  return nullptr;
}

// -- shutdown ---------------------------------------------------------------------------------------------

void worker_pool::stop() {
  {
    const auto guard = lock();
    if (stopping_.exchange(true)) return;
    enqueue_deferred();
    for (auto& state : lanes_) state.last_turns = state.jobs.size();
    for (auto* runner : std::exchange(idle_, {})) runner->spot.call();
    alarm_.ring_in({});
  }
  if (monitor_.joinable()) monitor_.join();
  for (auto& runner : workers_) runner.thread.join();
}

worker_pool::job worker_pool::take_leftover() {
  const auto guard = lock();
  enqueue_deferred();
  for (const auto from : all_lanes)
    if (!lanes_[from].jobs.empty()) return take_first(from);
  return nullptr;
}

scheduler_stats worker_pool::stats() {
  const auto guard = lock();
  scheduler_stats result{.replaced = replaced_, .wakeups = wakeups_, .width = options_.width};
  for (const auto& state : lanes_) {
    result.threads += options_.width + state.budget.spares();
    result.spare += state.budget.spares();
    result.blocked += state.budget.blocked();
    result.waiting += state.jobs.size();
  }
  return result;
}

}  // namespace bulwark
