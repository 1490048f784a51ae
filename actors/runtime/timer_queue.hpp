// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <mutex>
#include <utility>

#include "runtime/alarm_timer.hpp"

namespace bulwark {

/// The base class of both versions of node_clock. It keeps timers sorted by time, and wakes one thread only
/// when the first timer is due. It is thread-safe.
template <class Timer>
class timer_queue {
 public:
  void stop() {
    const std::lock_guard guard{mutex_};
    stopping_ = true;
    alarm_.ring_in({});
  }

 protected:
  /// Never destroy a timer under the lock. It may hold the last handle of an actor, whose exit calls the
  /// clock again.
  using timers = std::multimap<instant, Timer>;

  /// Calls `serve_due` without the lock whenever the first timer is due, until stop() is called.
  template <class Serve>
  void serve_until_stopped(Serve serve_due) {
    for (;;) {
      alarm_.wait();
      serve_due();
      const std::lock_guard guard{mutex_};
      if (stopping_) return;
      wake_at_ = timers_.empty() ? instant::max() : timers_.begin()->first;
      if (!timers_.empty()) alarm_.ring_at(wake_at_);
    }
  }

  /// @pre the lock is held
  typename timers::iterator insert(instant when, Timer&& timer) {
    if (when < wake_at_) {
      wake_at_ = when;
      alarm_.ring_at(when);
    }
    return timers_.emplace(when, std::move(timer));
  }

  std::mutex mutex_;
  timers timers_;
  bool stopping_ = false;

 private:
  alarm_timer alarm_;
  instant wake_at_ = instant::max();  ///< This is in the past while the thread serves timers.
};

}  // namespace bulwark
