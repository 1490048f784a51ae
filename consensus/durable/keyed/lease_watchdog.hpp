// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <ctime>
#include <mutex>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus {

/// Has the kernel kill this process if something is still at work shortly after a lease has ended. Nothing
/// else stops a thread that blocks, or keeps a frozen one from going on. Thread-safe.
class lease_watchdog {
 public:
  static constexpr duration grace = std::chrono::milliseconds{250};

  /// Throws std::system_error if the process may have no further timer.
  lease_watchdog();
  ~lease_watchdog();
  lease_watchdog(const lease_watchdog&) = delete;
  lease_watchdog& operator=(const lease_watchdog&) = delete;

  void extend(instant until);

  /// False if the lease is over; else leave() must follow.
  [[nodiscard]] bool enter(instant now);
  void leave();

  /// The process is about to be killed, unless all leave or the lease is extended.
  [[nodiscard]] bool is_overdue(instant now);

 private:
  void set_timer();

  timer_t timer_{};
  std::mutex mutex_;
  instant until_{};
  std::size_t at_work_ = 0;
};

}  // namespace bulwark::consensus
