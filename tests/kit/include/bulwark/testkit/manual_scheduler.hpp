// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <caf/fwd.hpp>
#include <deque>
#include <optional>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::testkit {

/// The scheduler and the clock of a system in which nothing happens by itself, turn by turn and timer by
/// timer; deterministic_system is built on it. A view: the system owns them. For the thread of the test only.
class manual_scheduler {
 public:
  /// Has systems of this configuration get one.
  static void use_for(caf::actor_system_config& config);

  /// @pre it was made with such a configuration
  explicit manual_scheduler(caf::actor_system& system) : system_{&system} {}

  /// The actors that have something to do; the first is next.
  [[nodiscard]] std::deque<caf::resumable*>& jobs() const;
  /// Lets the first one handle one message. False if there is none.
  bool run_once() const;

  /// To set it delivers nothing.
  [[nodiscard]] instant& time() const;
  [[nodiscard]] std::optional<instant> next_timer() const;
  /// Delivers what is due at that time.
  void ring() const;

  /// Lets time pass, timer by timer; `drain` runs the actors before the first and after each.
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
