// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <mutex>
#include <utility>

#include "runtime/alarm_timer.hpp"

namespace bulwark {

/// What the node_clock of either CAF builds on: timers in the order of their times, and one thread that is
/// woken only when the first is due. Thread-safe.
template <class Timer>
class timer_queue {
 public:
  void stop() {
    const std::lock_guard guard{mutex_};
    stops_ = true;
    alarm_.ring_in({});
  }

 protected:
  /// Never destroyed under the lock: one may hold the last handle of an actor, whose end comes here again.
  using timers = std::multimap<instant, Timer>;

  /// Until stop(): calls `serve_due`, without the lock, whenever the first timer is due.
  template <class Serve>
  void serve_until_stopped(Serve serve_due) {
    for (;;) {
      alarm_.wait();
      serve_due();
      const std::lock_guard guard{mutex_};
      if (stops_) return;
      rings_at_ = timers_.empty() ? instant::max() : timers_.begin()->first;
      if (!timers_.empty()) alarm_.ring_at(rings_at_);
    }
  }

  /// @pre the lock is held
  typename timers::iterator insert(instant when, Timer&& what) {
    if (when < rings_at_) alarm_.ring_at(rings_at_ = when);
    return timers_.emplace(when, std::move(what));
  }

  std::mutex mutex_;
  timers timers_;
  bool stops_ = false;

 private:
  alarm_timer alarm_;
  instant rings_at_ = instant::max();  ///< in the past while the thread is at work
};

}  // namespace bulwark
