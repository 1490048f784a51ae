// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <mutex>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::kv {

/// How long requests to the replica took. The commands of a pipeline are one request.
struct wait_counts {
  static constexpr std::array<double, 16> bounds{0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01,
                                                 0.02,    0.05,   0.1,    0.2,    0.5,   1,     2,     5};

  /// Of those up to each bound, in seconds, and above the one before; the last has all longer ones.
  std::array<std::uint64_t, bounds.size() + 1> counts{};
  double seconds = 0;  ///< of all together

  void note(duration wait);
  void add(const wait_counts& more);
  [[nodiscard]] std::uint64_t requests() const;
};

/// What the clients of a node did within some time.
struct traffic_sample {
  std::uint64_t number = 0;  ///< from 1
  instant end{};
  duration length{};
  std::uint64_t commands = 0;
  wait_counts waits{};

  [[nodiscard]] std::uint64_t commands_a_second() const;
};

/// Keeps a sample of each second of the last five minutes, and their sum since the start. Thread-safe.
class traffic_meter {
 public:
  static constexpr std::size_t samples_max = 300;

  explicit traffic_meter(instant now) { open_.end = now; }

  void add(std::uint64_t commands, const wait_counts& waits);
  /// Ends a sample if it has lasted a second.
  void tick(instant now);

  [[nodiscard]] traffic_sample total() const;
  /// Empty before the first has ended.
  [[nodiscard]] traffic_sample latest() const;
  [[nodiscard]] std::vector<traffic_sample> samples_after(std::uint64_t number) const;

 private:
  mutable std::mutex mutex_;
  traffic_sample open_, total_;
  std::deque<traffic_sample> samples_;
};

}  // namespace bulwark::kv
