// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <map>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/ids.hpp"

namespace bulwark::consensus::rows {

/// Decides whether a replica keeps its log beyond two snapshots. A peer that misses the log needs all rows
/// again.
class peer_positions {
 public:
  void on_peer(node_id peer, slot chosen, instant now) { peers_[peer] = {chosen, now}; }
  /// The log begins after `kept`, and the next snapshot would truncate it up to `snapshot`.
  void on_log(slot kept, slot snapshot) {
    kept_ = kept;
    snapshot_ = snapshot;
  }
  void forget_silent(instant since) {
    std::erase_if(peers_, [since](const auto& entry) { return entry.second.heard_at < since; });
  }

  /// A peer that is behind the whole log cannot be helped.
  [[nodiscard]] bool is_log_needed() const {
    return std::ranges::any_of(peers_, [this](const auto& entry) {
      return entry.second.chosen >= kept_ && entry.second.chosen < snapshot_;
    });
  }

 private:
  struct position {
    slot chosen{};
    instant heard_at{};
  };

  std::map<node_id, position> peers_;
  slot kept_{}, snapshot_{};
};

}  // namespace bulwark::consensus::rows
