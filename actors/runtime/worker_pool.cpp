// SPDX-License-Identifier: BSD-3-Clause
// How jobs come to threads.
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

/// It is held for some ten nanoseconds: to try again is cheaper than to sleep and be woken.
[[gnu::hot]] worker_pool::held_lock worker_pool::lock() {
  held_lock held{mutex_, std::try_to_lock};
  for (int tries = 0; !held && tries < 100; ++tries) (void)held.try_lock();
  if (!held) held.lock();
  return held;
}

void worker_pool::add_worker() {
  std::list<worker> made(1);
  auto& one = made.front();
  one.pool = this;
  one.thread = std::thread{[this, &one] { client_.host_thread("bulwark.worker", [&] { work(one); }); }};
  workers_.splice(workers_.end(), made);
}

// -- jobs come --------------------------------------------------------------------------------------------

[[gnu::hot]] void worker_pool::push(job what, lane to, bool turn_ends) {
  auto* const self = this_worker && this_worker->pool == this ? this_worker : nullptr;
  if (self && may_hand_over(*self, to, turn_ends)) {
    // The monitor goes the other way round before it sleeps, so one of the two sees the other.
    self->handed_over[to].store(what);
    if (!looks_soon_.load()) dispatch(lock(), true);
  } else if (this_gathering && (!this_gathering->pool_ || this_gathering->pool_ == this)) {
    const auto held = lock();
    line_up(what, to);
    this_gathering->pool_ = this;
  } else {
    auto held = lock();
    if (self) line_up_handed_over(*self);
    line_up(what, to);
    dispatch(std::move(held), to == user_lane);
  }
  if (self && !std::exchange(self->has_pushed, true) && !turn_ends)
    self->pushed_at = std::chrono::steady_clock::now();
}

worker_pool::gathering::~gathering() {
  this_gathering = nullptr;
  if (pool_) pool_->dispatch(pool_->lock(), false);
}

[[gnu::hot]] bool worker_pool::may_hand_over(const worker& self, lane to, bool turn_ends) const {
  if (self.has_pushed || lanes_[to].has_jobs.load(std::memory_order_relaxed)) return false;
  if (turn_ends) return true;
  if (self.serves == user_lane && to == system_lane) return false;  // never on a guess about a user's code
  return history_.ends_soon(self.current.load(std::memory_order_relaxed));
}

[[gnu::hot]] void worker_pool::expect_long_turn() {
  auto* const self = this_worker;
  if (!self || (!self->handed_over[system_lane].load() && !self->handed_over[user_lane].load())) return;
  auto held = self->pool->lock();
  self->pool->line_up_handed_over(*self);
  self->pool->dispatch(std::move(held), false);
}

[[gnu::hot]] void worker_pool::line_up(job what, lane to) {
  lanes_[to].jobs.push_back(what);
  lanes_[to].has_jobs.store(true, std::memory_order_relaxed);
}

[[gnu::hot]] void worker_pool::line_up_handed_over(worker& of) {
  for (const auto to : all_lanes)
    if (of.handed_over[to].load())
      if (const auto what = of.handed_over[to].exchange(nullptr)) line_up(what, to);
}

[[gnu::hot]] worker_pool::job worker_pool::take_first(lane from) {
  auto& jobs = lanes_[from].jobs;
  const auto first = jobs.front();
  jobs.pop_front();
  lanes_[from].has_jobs.store(!jobs.empty(), std::memory_order_relaxed);
  return first;
}

[[gnu::hot]] std::optional<worker_pool::lane> worker_pool::next_lane() const {
  for (const auto which : all_lanes) {
    const auto& one = lanes_[which];
    if (!one.jobs.empty() && one.budget.may_begin() && (!stops_ || one.last_turns > 0)) return which;
  }
  return std::nullopt;
}

/// Jobs wait, and would not if the turns that run were blocked.
[[gnu::hot]] bool worker_pool::is_held_up(lane which) const {
  const auto& one = lanes_[which];
  return !one.jobs.empty() && !one.budget.may_begin() && !one.budget.is_spent();
}

/// Restores both invariants after any change, and releases the lock before the system calls that this takes.
[[gnu::hot]] void worker_pool::dispatch(held_lock held, bool needs_look) {
  worker* whom = nullptr;
  if (!called_ && !idle_.empty() && next_lane()) {
    whom = called_ = idle_.back();
    idle_.pop_back();
    ++wakeups_;
  }
  const bool sets_alarm = !looks_soon_ && (needs_look || is_held_up(system_lane) || is_held_up(user_lane));
  if (sets_alarm) looks_soon_ = true;
  held.unlock();
  if (whom) whom->spot.call();
  if (sets_alarm) alarm_.ring_in(look_interval);  // while the other thread wakes
}

// -- threads run them -------------------------------------------------------------------------------------

[[gnu::hot]] void worker_pool::work(worker& self) {
  this_worker = &self;
  auto held = lock();
  self.id = ::gettid();
  while (const auto first = await_job(self, std::exchange(held, {}))) {
    const auto unfinished = run_turns(self, first);
    held = lock();
    const auto from = *std::exchange(self.serves, std::nullopt);
    lanes_[from].budget.end(self.is_blocked);
    self.is_blocked.store(false, std::memory_order_relaxed);
    line_up_handed_over(self);
    if (unfinished) line_up(unfinished, from);
  }
  this_worker = nullptr;
}

/// Null: the thread is to end.
[[gnu::hot]] worker_pool::job worker_pool::await_job(worker& self, held_lock held) {
  while (!self.is_dismissed) {
    if (const auto from = next_lane()) {
      if (stops_) --lanes_[*from].last_turns;
      lanes_[*from].budget.begin();
      self.serves = from;
      const auto first = take_first(*from);
      dispatch(std::move(held), from == user_lane);
      return first;
    }
    if (stops_) break;
    idle_.push_back(&self);
    dispatch(std::move(held), false);
    self.spot.wait();
    held = lock();
    if (called_ == &self) called_ = nullptr;
  }
  return nullptr;
}

/// Goes from job to job without the lock as long as each hands over to the next, and nobody waits in their
/// lane. Returns the last one if that wants another turn.
[[gnu::hot]] worker_pool::job worker_pool::run_turns(worker& self, job first) {
  const auto own = *self.serves;
  for (auto what = first; what; what = self.handed_over[own].exchange(nullptr)) {
    self.current.store(what, std::memory_order_release);
    const bool wants_more = client_.run(what);
    self.current.store(nullptr);  // visit() goes the other way round
    while (self.is_visited.load()) std::this_thread::yield();
    if (!wants_more) client_.release(what);
    self.turns.store(self.turns.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    if (self.pushed_at) history_.note(what, std::chrono::steady_clock::now() - *self.pushed_at);
    self.pushed_at.reset();
    self.has_pushed = false;
    if (wants_more) return what;
    if (self.is_blocked || lanes_[own].has_jobs || stops_) break;
  }
  return nullptr;
}

// -- the end ----------------------------------------------------------------------------------------------

void worker_pool::stop() {
  {
    const auto held = lock();
    if (stops_.exchange(true)) return;
    for (auto& one : lanes_) one.last_turns = one.jobs.size();
    for (auto* one : std::exchange(idle_, {})) one->spot.call();
    alarm_.ring_in({});
  }
  if (monitor_.joinable()) monitor_.join();
  for (auto& one : workers_) one.thread.join();
}

worker_pool::job worker_pool::take_leftover() {
  const auto held = lock();
  for (const auto from : all_lanes)
    if (!lanes_[from].jobs.empty()) return take_first(from);
  return nullptr;
}

scheduler_stats worker_pool::stats() {
  const auto held = lock();
  scheduler_stats all{.replaced = replaced_, .wakeups = wakeups_, .width = options_.width};
  for (const auto& one : lanes_) {
    all.threads += options_.width + one.budget.spares();
    all.spare += one.budget.spares();
    all.blocked += one.budget.blocked();
    all.waiting += one.jobs.size();
  }
  return all;
}

}  // namespace bulwark
