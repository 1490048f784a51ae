// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Under lasting overload, a node lets new requests wait about this long.
inline constexpr duration default_queue_time = std::chrono::milliseconds{400};

/// Decides whether a queue takes a new request, by how long that request would wait.
///
///     quick --an entry waits for long--> burst --it stays slow--> overloaded
///       ^---- it refuses nothing, and turns over quickly or is empty ---'
///
/// A quick queue takes everything. A slow one takes what it can serve in time at its best recent rate, so
/// that a pause such as an election does not look like a lack of capacity. A burst may wait five times as
/// long as lasting overload, because it ends by itself. The owner chooses the unit in which it counts
/// entries.
///
/// Source: Nichols and Jacobson, "Controlling Queue Delay" (2012), for telling a burst from a standing queue
/// Owner:  The queue's owner owns it. It is not thread-safe.
class admission_control {
 public:
  /// A queue that is shorter than this takes everything, because its rate says too little.
  static constexpr std::size_t burst_length_min = 512, overloaded_length_min = 16;

  /// A request passes several queues, so each of them has only a part of the queue time.
  explicit admission_control(unsigned parts = 1) : parts_{parts} {}

  /// Returns whether a request may join `length` entries. A `queue_time` of zero admits everything.
  [[nodiscard]] bool admits(std::size_t length, duration queue_time, instant now);
  /// Returns whether the request is likely to be served within `limit`, even in a burst.
  [[nodiscard]] bool admits_within(std::size_t length, duration limit, instant now);

  /// Records that `count` entries were served, and that `length` are left.
  void on_served(std::size_t count, std::size_t length, instant now);
  /// Sets how long an entry takes without any queue. This time does not count as waiting.
  void set_service_time(duration time) { service_time_ = time; }

 private:
  /// The queue has turned over when the entries that it had at one moment are served.
  struct turnover {
    instant began;
    std::size_t entries_left;
  };
  static constexpr std::size_t periods = 8;

  void observe(std::size_t length, instant now);
  void advance_periods(instant now);
  [[nodiscard]] bool is_slow(const turnover& running, instant now) const;
  [[nodiscard]] bool is_overloaded(instant now) const;
  [[nodiscard]] bool fits(std::size_t length, duration wait, instant now);

  unsigned parts_;
  std::optional<turnover> turnover_;
  instant refused_at_{};
  instant empty_since_{};
  std::optional<instant> slow_since_;
  unsigned slow_turnovers_ = 0;
  duration service_time_{};
  std::array<std::uint64_t, periods> served_{};  ///< The current period comes first.
  instant period_began_{};
  instant last_served_at_{};
};

}  // namespace bulwark
