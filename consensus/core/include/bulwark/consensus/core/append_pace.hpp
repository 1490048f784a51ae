// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus {

/// Judges by the latest appends to a log whether the next one may be made by a thread that has other things
/// to do. That saves waking two threads, but the one that does it can do nothing else meanwhile: so only
/// while the disk is quick, and idle for most of the time. Once commands come faster than that, they are
/// better off with a thread that writes while another one gathers the next batch. So are large appends, whose
/// commands keep that thread for much longer than it takes to wake the other.
///
/// Owner: one shared_log_store; not thread-safe
class append_pace {
 public:
  static constexpr std::size_t remembered = 16;
  static constexpr duration quick_max = std::chrono::milliseconds{2};
  static constexpr std::size_t mean_bytes_max = 16u << 10;

  /// One append took from `begin` to `end`. @pre appends come one after the other
  void add(instant begin, instant end, std::size_t byte_count = 0) {
    latest_[count_++ % remembered] = {begin, end - begin, byte_count};
  }

  [[nodiscard]] bool is_calm(instant now) const {
    if (count_ < remembered) return false;
    duration busy{0};
    duration longest{0};
    std::size_t written = 0;
    for (const auto& one : latest_) {
      busy += one.took;
      written += one.byte_count;
      longest = std::max(longest, one.took);
    }
    const auto span = now - latest_[count_ % remembered].began;
    return longest <= quick_max && 10 * busy <= 9 * span && written <= remembered * mean_bytes_max;
  }

 private:
  struct append {
    instant began{};
    duration took{};
    std::size_t byte_count = 0;
  };

  std::array<append, remembered> latest_{};  ///< a ring; its oldest is at count_ % remembered
  std::size_t count_ = 0;
};

}  // namespace bulwark::consensus
