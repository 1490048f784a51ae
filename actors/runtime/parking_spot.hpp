// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <semaphore.h>

#include <algorithm>
#include <chrono>

namespace bulwark {

/// Where one thread waits to be called. It spins first, which spares both sides a system call, but ever more
/// rarely while that is in vain: a thread at rest burns nothing.
class parking_spot {
 public:
  parking_spot() { ::sem_init(&calls_, 0, 0); }
  ~parking_spot() { ::sem_destroy(&calls_); }
  parking_spot(const parking_spot&) = delete;
  parking_spot& operator=(const parking_spot&) = delete;

  /// Ends one wait(), also one that has yet to begin. Any thread.
  void call() { ::sem_post(&calls_); }

  void wait() {
    if (spins_to_skip_ > 0) {
      --spins_to_skip_;
    } else {
      const bool was_called = spin();
      spins_to_skip_ = penalty_ = was_called ? 0 : std::min(2 * penalty_ + 1, penalty_max);
      if (was_called) return;
    }
    while (::sem_wait(&calls_) != 0) {  // interrupted
    }
  }

 private:
  static constexpr std::chrono::microseconds spin_time{10};  ///< about what it costs to sleep and be woken
  static constexpr int penalty_max = 63;

  bool spin() {
    const auto until = std::chrono::steady_clock::now() + spin_time;
    while (::sem_trywait(&calls_) != 0)
      if (std::chrono::steady_clock::now() >= until) return false;
    return true;
  }

  sem_t calls_{};  // std::counting_semaphore spins and yields by rules of its own
  int penalty_ = 0;
  int spins_to_skip_ = 0;
};

}  // namespace bulwark
