// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Limits the bytes that a sender has in flight to what the receiver has recently taken within a short time.
/// The queues on the way then stay short, whether a link, a disk or a processor is the bottleneck.
///
/// Source: Brakmo and Peterson, "TCP Vegas" (1995)
/// Owner:  One sender owns it. It is not thread-safe.
class send_window {
 public:
  struct limits {
    /// The window starts at this size, and returns to it when it has not been used for a while.
    std::size_t bytes_min;
    std::size_t bytes_max;
    duration queue_time;  ///< A full window may add this much to the round trip.
    /// While the receiver is slow, the window may shrink to this size instead of `bytes_min`.
    std::size_t bytes_floor = bytes_min;
  };

  explicit send_window(const limits& bounds) : limits_{bounds}, bytes_{bounds.bytes_min} {}

  [[nodiscard]] std::size_t bytes(instant now) const;
  /// Returns how long a round trip takes while little is in flight.
  [[nodiscard]] duration base_time() const { return base_time_; }

  /// Records an acknowledgement of data that was sent at `sent_at`. With that data, `in_flight` bytes were
  /// unacknowledged.
  void on_acknowledged(std::size_t in_flight, instant sent_at, instant now);

 private:
  [[nodiscard]] duration allowed_time() const { return base_time_ * 3 / 2 + limits_.queue_time; }

  limits limits_;
  std::size_t bytes_;
  duration base_time_{};
  instant used_at_{};  ///< The window last proved its size at this time.
};

}  // namespace bulwark
