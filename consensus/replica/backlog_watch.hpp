// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <utility>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/replica.hpp"

namespace bulwark::consensus {

/// Decides what a replica does while the changes that wait for its disk exceed their budget.
///
/// A follower refuses entries, and catches up later. A leader pauses instead, which slows all clients down to
/// the pace of its disk. Under overload, all disks fall behind, so an election would not help. Only a leader
/// whose disk makes no room for `pause_max` refuses entries too, and so steps down.
class backlog_watch {
 public:
  explicit backlog_watch(duration pause_max) : pause_max_{pause_max} {}

  /// Returns whether refuses_entries() has changed.
  [[nodiscard]] bool update(bool is_backlogged, const replica& core, instant now) {
    if (!is_backlogged) {
      since_.reset();
      return std::exchange(refuses_entries_, false);
    }
    if (!since_) since_ = now;
    if (core.status().role == replica_role::leader && now < *since_ + pause_max_) return false;
    return !std::exchange(refuses_entries_, true);
  }

  [[nodiscard]] bool pauses() const { return since_ && !refuses_entries_; }
  [[nodiscard]] bool refuses_entries() const { return refuses_entries_; }
  /// The disk does not report that it has made room, so the replica looks again at this time.
  [[nodiscard]] instant next_check(instant now) const {
    return since_ ? now + check_interval() : instant::max();
  }

 private:
  [[nodiscard]] duration check_interval() const { return std::chrono::milliseconds{pauses() ? 5 : 50}; }

  const duration pause_max_;
  std::optional<instant> since_;
  bool refuses_entries_ = false;
};

}  // namespace bulwark::consensus
