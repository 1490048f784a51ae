// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus::keys {

/// Decides whether a write to the log waits for more changes, like PostgreSQL's `commit_delay`.
///
/// Callers that save several times in a row return with their next changes a moment after the next write has
/// left. They then wait for two writes, each of which is half full and costs almost as much as a full one.
///
/// Invariant: A write waits only if there are many callers, and no longer than the last write took.
class group_commit {
 public:
  static constexpr std::size_t callers_min = 8, callers_max = 128;
  static constexpr duration delay_max = std::chrono::milliseconds{2};

  /// A write has served some callers, while others were already `waiting` for the next one.
  void on_written(std::size_t served, std::size_t waiting, instant began, instant now) {
    expected_ = served + waiting < callers_min ? 0 : std::min(served + waiting, callers_max);
    deadline_ = now + std::min(now - began, delay_max);
  }

  [[nodiscard]] bool is_waiting() const { return expected_ > 0; }
  /// Returns how much longer a write for this many callers should wait, or zero.
  [[nodiscard]] duration delay(std::size_t waiting, instant now) const {
    return waiting < expected_ && now < deadline_ ? deadline_ - now : duration::zero();
  }

 private:
  std::size_t expected_ = 0;
  instant deadline_{};
};

}  // namespace bulwark::consensus::keys
