// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/action.hpp>
#include <caf/actor_clock.hpp>
#include <cstddef>

#include "runtime/timer_queue.hpp"

namespace bulwark {

/// Timeouts and delayed messages. CAF's own clock wakes its thread for each one that is set, and then looks
/// through all of them; this one wakes it only when something is due. Thread-safe.
///
/// Bounds: nobody tells it of one that is cancelled. It looks for those whenever it has twice as many.
class node_clock final : public caf::actor_clock, public timer_queue<caf::action> {
 public:
  /// Does what is due, in the calling thread, until stop().
  void run();
  void cancel_all();

  using caf::actor_clock::schedule;
  caf::disposable schedule(time_point when, caf::action what) override;

 private:
  static constexpr std::size_t first_sweep_at = 256;

  [[nodiscard]] timers::node_type take_due();
  void sweep_into(timers& cancelled);

  std::size_t sweep_at_ = first_sweep_at;
};

}  // namespace bulwark
