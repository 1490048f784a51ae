// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/action.hpp>
#include <caf/actor_clock.hpp>
#include <cstddef>
#include <map>
#include <mutex>

#include "runtime/alarm_timer.hpp"

namespace bulwark {

/// Timeouts and delayed messages. CAF's own clock wakes its thread for each one that is set, and then looks
/// through all of them; this one wakes it only when something is due. Thread-safe.
///
/// Bounds: nobody tells it of one that is cancelled. It looks for those whenever it has twice as many.
class node_clock final : public caf::actor_clock {
 public:
  /// Does what is due, in the calling thread, until stop().
  void run();
  void stop();
  void cancel_all();

  using caf::actor_clock::schedule;
  caf::disposable schedule(time_point when, caf::action what) override;

 private:
  /// Never destroyed under the lock: one may hold the last handle of an actor, whose end comes here again.
  using timers = std::multimap<time_point, caf::action>;
  static constexpr std::size_t first_sweep_at = 256;

  [[nodiscard]] timers::node_type take_due();
  void sweep_into(timers& cancelled);

  alarm_timer alarm_;
  std::mutex mutex_;
  timers timers_;
  std::size_t sweep_at_ = first_sweep_at;
  time_point rings_at_ = time_point::max();  ///< in the past while the thread is at work
  bool stops_ = false;
};

}  // namespace bulwark
