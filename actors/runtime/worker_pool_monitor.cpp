// SPDX-License-Identifier: BSD-3-Clause
// This file implements the monitor thread, which deals with long turns.
#include <pthread.h>

#include <ctime>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>

#include "worker_pool.hpp"

namespace bulwark {

namespace {

/// After one handler has blocked, the next handlers are likely to block too.
constexpr std::chrono::microseconds fast_check_interval{200};
constexpr std::chrono::milliseconds inspect_interval{50};

/// A turn counts as blocked after this much CPU time. The more threads are computing, the longer each takes
/// to reach the limit, and the more slowly threads are added.
constexpr std::chrono::milliseconds cpu_time_max{10};

/// Returns whether a thread is running or waiting for a CPU. Returns false if its state cannot be read.
bool is_runnable(pid_t thread) {
  std::string line;
  std::getline(std::ifstream{"/proc/self/task/" + std::to_string(thread) + "/stat"}, line);
  const auto name_end = line.rfind(')');
  return name_end != std::string::npos && line.compare(name_end, 3, ") R") == 0;
}

duration processor_time_of(std::thread& thread) {
  clockid_t clock{};
  timespec used{};
  if (::pthread_getcpuclockid(thread.native_handle(), &clock) == 0) ::clock_gettime(clock, &used);
  return std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec};
}

}  // namespace

void worker_pool::monitor() {
  bool has_replaced = false;
  do {
    alarm_.wait();
    const auto now = std::chrono::steady_clock::now();
    has_replaced = false;
    for (auto* runner : find_long_turns(now)) {
      has_replaced |= note_if_blocked(*runner);
      inspect_turn(*runner, now);
    }
    for (const auto to : all_lanes) has_replaced |= add_spare(to, now);
    dismiss_spares(now);
  } while (schedule_next_check(has_replaced));
}

/// Returns the workers that are in the same turn as at the last check, and requeues their handed-over jobs.
/// It also ends the wait of the deferred jobs.
std::vector<worker_pool::worker*> worker_pool::find_long_turns(instant now) {
  std::vector<worker*> found;
  auto guard = lock();
  enqueue_deferred();
  for (auto& runner : workers_) {
    const auto turn = runner.active_lane ? runner.turns.load(std::memory_order_relaxed) : 0;
    runner.is_in_long_turn = std::exchange(runner.seen_turn, turn) == turn && runner.active_lane;
    if (runner.is_in_long_turn) {
      enqueue_handed_over(runner);
      if (!runner.is_blocked || runner.inspect_at <= now) found.push_back(&runner);
    } else {
      runner.inspect_at = now + inspect_interval;
      runner.cpu_time_before.reset();
    }
  }
  dispatch(std::move(guard), false);
  return found;
}

/// A thread that only waits for a CPU is not blocked, because an additional thread would wait as well.
bool worker_pool::note_if_blocked(worker& runner) {
  const auto starves_others = [&] {
    return runner.active_lane && runner.turns == runner.seen_turn && !runner.is_blocked &&
           is_starved(*runner.active_lane);
  };
  if (const auto guard = lock(); !starves_others()) return false;
  if (is_runnable(runner.id)) {
    const auto cpu_time = processor_time_of(runner.thread);
    if (!runner.cpu_time_before) runner.cpu_time_before = cpu_time;
    if (cpu_time - *runner.cpu_time_before < cpu_time_max) return false;
  }
  auto guard = lock();
  if (!starves_others()) return false;
  runner.is_blocked = true;
  lanes_[*runner.active_lane].budget.block();
  ++replaced_;
  dispatch(std::move(guard), false);
  return true;
}

void worker_pool::inspect_turn(worker& runner, instant now) {
  if (now < runner.inspect_at) return;
  runner.inspect_at = now + inspect_interval / 2;
  runner.is_inspected.store(true);
  if (const auto task = runner.current.load()) client_.takes_long(task);
  runner.is_inspected.store(false);
}

bool worker_pool::add_spare(lane to, instant now) {
  auto& budget = lanes_[to].budget;
  auto guard = lock();
  if (lanes_[to].jobs.empty()) return false;
  const bool is_wanted = budget.wants_spare();
  const bool is_spent = budget.is_spent() && budget.blocked() > 0;
  guard.unlock();
  if (is_spent)
    client_.lacks_threads("all " + std::to_string(options_.spares_max) + " spare threads are in use");
  if (!is_wanted) return false;
  try {
    add_worker();
  } catch (const std::system_error& error) {
    client_.lacks_threads("no more threads can be created: " + error.code().message());
    return false;
  }
  dismiss_at_ = now + options_.spares_kept;
  guard = lock();
  budget.add_spare();
  dispatch(std::move(guard), false);
  return true;
}

/// Stops the threads that have been idle longest.
void worker_pool::dismiss_spares(instant now) {
  if (now < dismiss_at_) return;
  dismiss_at_ = now + options_.spares_kept;
  {
    const auto guard = lock();
    for (auto& state : lanes_)
      for (auto count = state.budget.release_spares(idle_.size()); count > 0; --count) {
        idle_.front()->is_dismissed = true;
        idle_.erase(idle_.begin());
      }
  }
  for (auto& runner : workers_)
    if (runner.is_dismissed) runner.spot.call();
  workers_.remove_if([](worker& runner) {
    if (runner.is_dismissed) runner.thread.join();
    return runner.is_dismissed;
  });
}

/// Returns false if the pool is stopping.
bool worker_pool::schedule_next_check(bool has_replaced) {
  const auto guard = lock();
  if (stopping_) return false;
  check_pending_.store(false);  // push() uses the opposite order.
  bool is_urgent = has_replaced || !deferred_.empty() || is_starved(system_lane) || is_starved(user_lane);
  bool has_turns = false;
  for (const auto& runner : workers_) {
    if (!runner.active_lane) continue;
    has_turns = true;
    is_urgent |= !runner.is_in_long_turn || runner.handed_over[system_lane].load() ||
                 runner.handed_over[user_lane].load();
  }
  check_pending_.store(is_urgent);
  if (is_urgent)
    alarm_.ring_in(has_replaced ? fast_check_interval : check_interval);
  else if (has_turns)
    alarm_.ring_in(inspect_interval);
  else if (workers_.size() > lanes_.size() * options_.width)
    alarm_.ring_at(dismiss_at_);
  return true;
}

}  // namespace bulwark
