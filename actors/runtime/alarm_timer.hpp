// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <system_error>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Wakes one thread at a time that other threads may change. Unlike with a condition variable, changing the
/// time does not wake the thread. This class is thread-safe.
class alarm_timer {
 public:
  /// Throws std::system_error.
  alarm_timer() : descriptor_{::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)} {
    if (descriptor_ < 0) throw std::system_error{errno, std::generic_category(), "cannot create a timer"};
  }
  ~alarm_timer() { ::close(descriptor_); }
  alarm_timer(const alarm_timer&) = delete;
  alarm_timer& operator=(const alarm_timer&) = delete;

  /// Replaces the previous time, even if that has already expired unnoticed.
  void ring_in(duration delay) const {
    delay = std::max(delay, duration{1});  // Zero would disarm the timer.
    constexpr std::chrono::seconds second{1};
    itimerspec when{};
    when.it_value.tv_sec = delay / second;
    when.it_value.tv_nsec = std::chrono::nanoseconds{delay % second}.count();
    ::timerfd_settime(descriptor_, 0, &when, nullptr);
  }

  void ring_at(instant when) const {
    const auto now = std::chrono::steady_clock::now();
    ring_in(std::max(when, now) - now);
  }

  void wait() const {
    std::uint64_t expirations = 0;
    while (::read(descriptor_, &expirations, sizeof expirations) < 0 && errno == EINTR) {
    }
  }

 private:
  const int descriptor_;
};

}  // namespace bulwark
