// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>

#include "bulwark/actors/core/invariant.hpp"

namespace bulwark {

/// Decides how many threads one kind of work may use. Up to `width` turns run in parallel. A turn that is
/// found to be *blocked* no longer counts towards that limit. It keeps its thread, and a spare thread
/// replaces it.
///
/// Invariants: (1) turns that are not blocked <= width
///             (2) all turns <= width + spares(), so that this work never takes a thread of other work
///             (3) spares() <= spares_max
/// Owner:      not thread-safe
class thread_budget {
 public:
  thread_budget(std::size_t width, std::size_t spares_max) : width_{width}, spares_max_{spares_max} {}

  [[nodiscard]] bool may_begin() const { return running_ < width_ && turns() < width_ + spares_; }
  /// Returns whether another turn could begin with one more thread, and the budget allows that thread.
  [[nodiscard]] bool wants_spare() const { return running_ < width_ && !may_begin() && !is_spent(); }
  /// Returns whether the budget is exhausted, so that no turn can begin until another finishes.
  [[nodiscard]] bool is_spent() const { return spares_ == spares_max_ && turns() == width_ + spares_; }

  void begin() {
    BULWARK_INVARIANT(may_begin());
    ++running_;
    peak_ = std::max(peak_, turns());
  }
  void block() {
    BULWARK_INVARIANT(running_ > 0);
    --running_;
    ++blocked_;
  }
  void end(bool was_blocked) {
    auto& count = was_blocked ? blocked_ : running_;
    BULWARK_INVARIANT(count > 0);
    --count;
  }

  void add_spare() {
    BULWARK_INVARIANT(spares_ < spares_max_);
    ++spares_;
  }
  /// Releases up to `at_most` spare threads that were not needed since the last call, and returns their
  /// number.
  [[nodiscard]] std::size_t release_spares(std::size_t at_most) {
    const auto released = std::min(at_most, width_ + spares_ - std::max(peak_, width_));
    spares_ -= released;
    peak_ = turns();
    return released;
  }

  [[nodiscard]] std::size_t blocked() const { return blocked_; }
  [[nodiscard]] std::size_t spares() const { return spares_; }

 private:
  [[nodiscard]] std::size_t turns() const { return running_ + blocked_; }

  std::size_t width_;
  std::size_t spares_max_;
  std::size_t running_ = 0;
  std::size_t blocked_ = 0;
  std::size_t spares_ = 0;
  std::size_t peak_ = 0;  ///< The maximum of turns() since the last release_spares().
};

}  // namespace bulwark
