// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus {

/// Limits the transaction attempts that one process runs at a time.
///
/// An attempt passes many queues, and each of them alone may look harmless while their sum exceeds its
/// timeout. So this goes by how long those steps take that wait for neither a lock nor a handler. The median
/// of each kind counts. A failover delays too few steps to move it for long. The quickest step would miss a
/// single overloaded host, which is enough to make most attempts time out.
///
/// Owner: It is not thread-safe.
class attempt_limit {
 public:
  enum class step : std::uint8_t { open, prepare, propose, try_locks };
  static constexpr std::size_t attempts_always_admitted = 32;

  /// Counts the attempt if it is admitted. A retry has priority, because its transaction was accepted
  /// earlier.
  [[nodiscard]] bool begin(bool is_retry, duration queue_time, instant now);
  void end() { --running_; }
  /// Records a step that has succeeded.
  void on_step(step kind, duration time);

 private:
  static constexpr std::size_t unlimited = std::numeric_limits<std::size_t>::max() / 2;

  struct step_times {
    std::vector<duration> recent{};  ///< This covers the current period.
    duration unloaded{};
    double change =
        1;  ///< The limit should change by this factor, judging by the last period with such a step.
    instant measured_at{};
  };

  void adjust(duration queue_time, instant now);

  std::array<step_times, 4> steps_{};
  std::size_t running_ = 0;
  std::size_t limit_ = unlimited;
  bool is_slow_ = false;
  instant period_ends_{};
  instant refused_at_{};
};

}  // namespace bulwark::consensus
