// SPDX-License-Identifier: BSD-3-Clause
#pragma once

namespace bulwark {

/// Says of the present turn of an actor that it is over within microseconds. While it lives, no idle thread
/// is woken for the first actor that this turn sets in motion: the thread that works now comes to it sooner,
/// and finds its caches warm. Without it the scheduler guesses that from the actor's last turns. Has an
/// effect only in a system made with node_config, in the threads that run its actors. May be nested.
class short_turn {
 public:
  short_turn() noexcept;
  ~short_turn();
  short_turn(const short_turn&) = delete;
  short_turn& operator=(const short_turn&) = delete;
};

/// A part of a short turn that may take long after all, or wait for another actor: code of a user's. While it
/// lives, idle threads are woken as without a short turn, and at its begin for what was left to this thread.
class long_stretch {
 public:
  long_stretch() noexcept;
  ~long_stretch();
  long_stretch(const long_stretch&) = delete;
  long_stretch& operator=(const long_stretch&) = delete;

 private:
  const int turns_around_;
};

}  // namespace bulwark
