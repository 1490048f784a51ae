// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <caf/fwd.hpp>
#include <deque>
#include <optional>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::testkit {

/// Drives an actor system manually, one turn and one timer at a time. deterministic_system is built on it. It
/// is a view of the scheduler and the clock, which the system owns. Use it only from the test's thread.
class manual_scheduler {
 public:
  /// Makes systems with this configuration use a manual scheduler and clock.
  static void use_for(caf::actor_system_config& config);

  /// @pre use_for() was called on the system's configuration
  explicit manual_scheduler(caf::actor_system& system) : system_{&system} {}

  /// Returns the runnable actors. The first one runs next.
  [[nodiscard]] std::deque<caf::resumable*>& jobs() const;
  /// Lets the first runnable actor handle one message. Returns false if no actor is runnable.
  bool run_once() const;

  /// Returns the virtual time. Setting it does not fire any timer.
  [[nodiscard]] instant& time() const;
  [[nodiscard]] std::optional<instant> next_timer() const;
  /// Fires the timers that are due at time().
  void ring() const;

  /// Advances the time from timer to timer. `drain` runs the actors before the first timer and after each
  /// one.
  template <class Drain>
  void advance(duration length, Drain drain) const {
    const auto end = time() + length;
    for (drain(); next_timer().value_or(instant::max()) <= end; drain()) {
      time() = std::max(time(), *next_timer());
      ring();
    }
    time() = std::max(time(), end);
  }

 private:
  caf::actor_system* system_;
};

}  // namespace bulwark::testkit
