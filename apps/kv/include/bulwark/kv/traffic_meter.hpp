// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <mutex>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::kv {

/// A histogram of the latencies of requests to the replica. The commands of a pipeline are one request.
struct wait_counts {
  static constexpr std::array<double, 16> bounds{0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01,
                                                 0.02,    0.05,   0.1,    0.2,    0.5,   1,     2,     5};

  /// Each bucket counts the requests above the previous bound and up to its own, in seconds. The last bucket
  /// counts all longer requests.
  std::array<std::uint64_t, bounds.size() + 1> counts{};
  double seconds = 0;  ///< The sum of all latencies.

  void note(duration wait);
  void add(const wait_counts& more);
  [[nodiscard]] std::uint64_t requests() const;
};

/// The client traffic of a node during one interval.
struct traffic_sample {
  std::uint64_t number = 0;  ///< Samples are numbered from 1.
  instant end{};
  duration length{};
  std::uint64_t commands = 0;
  wait_counts waits{};

  [[nodiscard]] std::uint64_t commands_a_second() const;
};

/// Keeps one sample for each second of the last five minutes, and the total since the start. It is
/// thread-safe.
class traffic_meter {
 public:
  static constexpr std::size_t samples_max = 300;

  explicit traffic_meter(instant now) { open_.end = now; }

  void add(std::uint64_t commands, const wait_counts& waits);
  /// Completes the current sample if it has lasted a second.
  void tick(instant now);

  [[nodiscard]] traffic_sample total() const;
  /// Returns an empty sample until the first one is complete.
  [[nodiscard]] traffic_sample latest() const;
  [[nodiscard]] std::vector<traffic_sample> samples_after(std::uint64_t number) const;

 private:
  mutable std::mutex mutex_;
  traffic_sample open_, total_;
  std::deque<traffic_sample> samples_;
};

}  // namespace bulwark::kv
