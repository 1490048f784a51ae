// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <semaphore.h>

#include <algorithm>
#include <chrono>

namespace bulwark {

/// Parks one thread until it is woken. The thread spins first, which saves both sides a system call. It spins
/// less and less often while spinning fails, so an idle thread uses no CPU.
class parking_spot {
 public:
  parking_spot() { ::sem_init(&wakeups_, 0, 0); }
  ~parking_spot() { ::sem_destroy(&wakeups_); }
  parking_spot(const parking_spot&) = delete;
  parking_spot& operator=(const parking_spot&) = delete;

  /// Wakes the current or next wait(). Any thread may call it.
  void call() { ::sem_post(&wakeups_); }

  void wait() {
    if (spins_to_skip_ > 0) {
      --spins_to_skip_;
    } else {
      const bool was_woken = spin();
      spins_to_skip_ = penalty_ = was_woken ? 0 : std::min(2 * penalty_ + 1, penalty_max);
      if (was_woken) return;
    }
    while (::sem_wait(&wakeups_) != 0) {  // A signal interrupted the wait.
    }
  }

 private:
  static constexpr std::chrono::microseconds spin_time{10};  ///< Sleeping and waking cost about this much.
  static constexpr int penalty_max = 63;

  bool spin() {
    const auto until = std::chrono::steady_clock::now() + spin_time;
    while (::sem_trywait(&wakeups_) != 0)
      if (std::chrono::steady_clock::now() >= until) return false;
    return true;
  }

  sem_t wakeups_{};  // std::counting_semaphore would add its own spinning and yielding.
  int penalty_ = 0;
  int spins_to_skip_ = 0;
};

}  // namespace bulwark
