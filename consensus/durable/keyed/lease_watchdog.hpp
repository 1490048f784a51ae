// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <ctime>
#include <mutex>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus {

/// Makes the kernel kill this process if a handler is still running shortly after the lease has expired.
/// Nothing else can stop a blocked thread, or keep a frozen thread from resuming. It is thread-safe.
class lease_watchdog {
 public:
  static constexpr duration grace = std::chrono::milliseconds{250};

  /// Throws std::system_error if the timer cannot be created.
  lease_watchdog();
  ~lease_watchdog();
  lease_watchdog(const lease_watchdog&) = delete;
  lease_watchdog& operator=(const lease_watchdog&) = delete;

  void extend(instant lease_end);

  /// Registers a running handler, which must call leave() later. Returns false instead if the lease has
  /// expired.
  [[nodiscard]] bool enter(instant now);
  void leave();

  /// Returns whether the process is about to be killed, unless all handlers return or the lease is extended.
  [[nodiscard]] bool is_overdue(instant now);

 private:
  void set_timer();

  timer_t timer_{};
  std::mutex mutex_;
  instant lease_end_{};
  std::size_t running_handlers_ = 0;
};

}  // namespace bulwark::consensus
