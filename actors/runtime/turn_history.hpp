// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Predicts from a job's recent turns whether its turn finishes soon after it has scheduled another job. Jobs
/// may share a slot of the table, because a wrong prediction only costs time. This class is thread-safe.
class turn_history {
 public:
  [[nodiscard]] bool ends_soon(const void* job) const {
    return penalties_[slot_of(job)].load(std::memory_order_relaxed) == 0;
  }

  void note(const void* job, duration time_after_push) {
    auto& penalty = penalties_[slot_of(job)];
    if (time_after_push > soon)
      penalty.store(penalty_turns, std::memory_order_relaxed);
    else if (const auto remaining = penalty.load(std::memory_order_relaxed); remaining > 0)
      penalty.store(remaining - 1, std::memory_order_relaxed);
  }

 private:
  static constexpr std::chrono::microseconds soon{50};  ///< Waking a thread takes about this long.
  static constexpr std::uint8_t penalty_turns = 8;
  static constexpr std::size_t slots = 4093;  ///< The size is prime because addresses are aligned.

  static std::size_t slot_of(const void* job) { return reinterpret_cast<std::uintptr_t>(job) % slots; }

  std::array<std::atomic<std::uint8_t>, slots> penalties_{};
};

}  // namespace bulwark
