// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/action.hpp>
#include <caf/actor_clock.hpp>
#include <cstddef>

#include "runtime/timer_queue.hpp"

namespace bulwark {

/// Delivers timeouts and delayed messages. CAF's own clock wakes its thread whenever a timer is set, and then
/// scans all timers. This clock wakes it only when a timer is due. It is thread-safe.
///
/// Bounds: The clock is not notified of cancellations. It removes cancelled timers whenever the number of
///         timers has doubled.
class node_clock final : public caf::actor_clock, public timer_queue<caf::action> {
 public:
  /// Runs due actions in the calling thread until stop() is called.
  void run();
  void cancel_all();

  using caf::actor_clock::schedule;
  caf::disposable schedule(time_point when, caf::action action) override;

 private:
  static constexpr std::size_t first_sweep_at = 256;

  [[nodiscard]] timers::node_type take_due();
  void sweep_into(timers& cancelled);

  std::size_t sweep_at_ = first_sweep_at;
};

}  // namespace bulwark
