// SPDX-License-Identifier: BSD-3-Clause
// What the pool does about turns that do not end.
#include <pthread.h>

#include <ctime>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>

#include "worker_pool.hpp"

namespace bulwark {

namespace {

/// Where one handler blocked, the next ones will.
constexpr std::chrono::microseconds hurried_interval{200};
constexpr std::chrono::milliseconds visit_interval{50};

/// Of processor time. The more threads compute, the longer each takes to use that up, and so the more slowly
/// they multiply.
constexpr std::chrono::milliseconds computing_max{10};

/// Whether a thread has a processor or waits for one. False also if the kernel does not tell.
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
    for (auto* one : find_long_turns(now)) {
      has_replaced |= note_if_blocked(*one);
      visit(*one, now);
    }
    for (const auto to : all_lanes) has_replaced |= add_spare(to, now);
    dismiss_spares(now);
  } while (plan_next_look(has_replaced));
}

/// Those that are in the same turn as at the last look. Others get what they have handed over.
std::vector<worker_pool::worker*> worker_pool::find_long_turns(instant now) {
  std::vector<worker*> found;
  auto held = lock();
  for (auto& one : workers_) {
    const auto turn = one.serves ? one.turns.load(std::memory_order_relaxed) : 0;
    one.is_in_long_turn = std::exchange(one.seen_turn, turn) == turn && one.serves;
    if (one.is_in_long_turn) {
      line_up_handed_over(one);
      if (!one.is_blocked || one.visit_at <= now) found.push_back(&one);
    } else {
      one.visit_at = now + visit_interval;
      one.computed_before.reset();
    }
  }
  dispatch(std::move(held), false);
  return found;
}

/// A thread that only waits for a processor is not blocked: one more would wait as well.
bool worker_pool::note_if_blocked(worker& one) {
  const auto holds_others_up = [&] {
    return one.serves && one.turns == one.seen_turn && !one.is_blocked && is_held_up(*one.serves);
  };
  if (const auto held = lock(); !holds_others_up()) return false;
  if (is_runnable(one.id)) {
    const auto computed = processor_time_of(one.thread);
    if (!one.computed_before) one.computed_before = computed;
    if (computed - *one.computed_before < computing_max) return false;
  }
  auto held = lock();
  if (!holds_others_up()) return false;
  one.is_blocked = true;
  lanes_[*one.serves].budget.block();
  ++replaced_;
  dispatch(std::move(held), false);
  return true;
}

void worker_pool::visit(worker& one, instant now) {
  if (now < one.visit_at) return;
  one.visit_at = now + visit_interval / 2;
  one.is_visited.store(true);
  if (const auto what = one.current.load()) client_.takes_long(what);
  one.is_visited.store(false);
}

bool worker_pool::add_spare(lane to, instant now) {
  auto& budget = lanes_[to].budget;
  auto held = lock();
  if (lanes_[to].jobs.empty()) return false;
  const bool is_wanted = budget.wants_spare();
  const bool is_spent = budget.is_spent() && budget.blocked() > 0;
  held.unlock();
  if (is_spent)
    client_.lacks_threads("all " + std::to_string(options_.spares_max) + " spare ones are in use");
  if (!is_wanted) return false;
  try {
    add_worker();
  } catch (const std::system_error& refusal) {
    client_.lacks_threads("the system gives no more: " + refusal.code().message());
    return false;
  }
  dismiss_at_ = now + options_.spares_kept;
  held = lock();
  budget.add_spare();
  dispatch(std::move(held), false);
  return true;
}

/// Those go that have been idle longest.
void worker_pool::dismiss_spares(instant now) {
  if (now < dismiss_at_) return;
  dismiss_at_ = now + options_.spares_kept;
  {
    const auto held = lock();
    for (auto& one : lanes_)
      for (auto count = one.budget.release_spares(idle_.size()); count > 0; --count) {
        idle_.front()->is_dismissed = true;
        idle_.erase(idle_.begin());
      }
  }
  for (auto& one : workers_)
    if (one.is_dismissed) one.spot.call();
  workers_.remove_if([](worker& one) {
    if (one.is_dismissed) one.thread.join();
    return one.is_dismissed;
  });
}

/// False: there is none, as the pool stops.
bool worker_pool::plan_next_look(bool has_replaced) {
  const auto held = lock();
  if (stops_) return false;
  looks_soon_.store(false);  // push() goes the other way round
  bool is_urgent = has_replaced || is_held_up(system_lane) || is_held_up(user_lane);
  bool has_turns = false;
  for (const auto& one : workers_) {
    if (!one.serves) continue;
    has_turns = true;
    is_urgent |=
        !one.is_in_long_turn || one.handed_over[system_lane].load() || one.handed_over[user_lane].load();
  }
  looks_soon_.store(is_urgent);
  if (is_urgent)
    alarm_.ring_in(has_replaced ? hurried_interval : look_interval);
  else if (has_turns)
    alarm_.ring_in(visit_interval);
  else if (workers_.size() > lanes_.size() * options_.width)
    alarm_.ring_at(dismiss_at_);
  return true;
}

}  // namespace bulwark
