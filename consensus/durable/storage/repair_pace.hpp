// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <mutex>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus::rows {

/// Keeps a disk that damages every copy from loading its peers without end. It outlives the incarnations of a
/// replica, and is thread-safe.
class repair_pace {
 public:
  [[nodiscard]] bool allows_copy(instant now) const {
    const std::lock_guard guard{mutex_};
    return now >= next_copy_;
  }
  /// A copy has received rows, and has then succeeded or failed.
  void on_copy_ended(instant now) {
    const std::lock_guard guard{mutex_};
    pause_ = now >= next_copy_ + reset_after ? pause_min : std::clamp(2 * pause_, pause_min, pause_max);
    next_copy_ = now + pause_;
  }

 private:
  static constexpr duration pause_min = std::chrono::seconds{2}, pause_max = std::chrono::minutes{10},
                            reset_after = std::chrono::hours{24};

  mutable std::mutex mutex_;
  duration pause_{};
  instant next_copy_{};
};

}  // namespace bulwark::consensus::rows
