// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Predicts whether a turn ends soon after it has set another job in motion, from the last turns of the same
/// job. Jobs may share a place in the table: a wrong guess costs time, nothing else. Thread-safe.
class turn_history {
 public:
  [[nodiscard]] bool ends_soon(const void* job) const {
    return doubts_[place_of(job)].load(std::memory_order_relaxed) == 0;
  }

  void note(const void* job, duration went_on_for) {
    auto& doubt = doubts_[place_of(job)];
    if (went_on_for > soon)
      doubt.store(turns_in_doubt, std::memory_order_relaxed);
    else if (const auto left = doubt.load(std::memory_order_relaxed); left > 0)
      doubt.store(left - 1, std::memory_order_relaxed);
  }

 private:
  static constexpr std::chrono::microseconds soon{50};  ///< a thread that is woken needs about as long
  static constexpr std::uint8_t turns_in_doubt = 8;
  static constexpr std::size_t places = 4093;  ///< prime, as addresses are multiples of something

  static std::size_t place_of(const void* job) { return reinterpret_cast<std::uintptr_t>(job) % places; }

  std::array<std::atomic<std::uint8_t>, places> doubts_{};
};

}  // namespace bulwark
