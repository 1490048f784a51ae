// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <optional>

#include "bulwark/actors/core/time.hpp"
#include "election.hpp"
#include "roster.hpp"

namespace bulwark::consensus {

/// Tells which peers have caught up, and have then been running for a while.
///
/// A node that has just started should lead only if it must. Its store, for example, goes by the wall clock
/// until an entry that the node has requested is in the log, and a transfer of leadership holds that entry
/// up.
class settled_peers {
 public:
  /// Notes the progress that the peers have reported. `chosen` is that of this replica.
  void observe(const roster& group, const election& ballots, slot chosen, instant now) {
    for (std::size_t index = 0; index < group.size(); ++index) {
      auto& peer = peers_[index];
      if (peer.caught_up_at || index == group.self() || !ballots.alive().has(index)) continue;
      if (!peer.goal) peer.goal = chosen;
      if (ballots.chosen_of(index) >= *peer.goal) peer.caught_up_at = now;
    }
  }

  /// The next process that answers at this index may be a new one.
  void forget(std::size_t index) { peers_[index] = {}; }

  [[nodiscard]] bool has(std::size_t index, instant now) const {
    return peers_[index].caught_up_at && now - *peers_[index].caught_up_at >= settling_time;
  }

 private:
  static constexpr duration settling_time = std::chrono::seconds{2};

  struct progress {
    std::optional<slot> goal;  ///< The log was this long when the peer was first heard.
    std::optional<instant> caught_up_at;
  };

  std::array<progress, node_set::capacity> peers_{};
};

}  // namespace bulwark::consensus
