// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/core/replica.hpp"

/// These functions log changes of the leader and of the membership of a group.
namespace bulwark::consensus {

inline void log_change(node_id self, const leader_changed& change) {
  if (is_simulated()) simulated_process::current->on_leader_changed(number(change.leader.node));
  spdlog::info("replica {}: follows {}", to_string(self),
               change.leader == ballot{} ? "no leader" : to_string(change.leader));
}

inline void log_change(node_id self, const transferred& change) {
  spdlog::info("replica {}: a transfer of leadership ended with {}; {} leads", to_string(self),
               to_string(change.result),
               change.leader == node_id::none ? "nobody" : to_string(change.leader));
}

inline void log_change(node_id self, const members_changed& change) {
  spdlog::info("replica {}: a change of the group ended with {}", to_string(self), to_string(change.result));
}

inline void log_change(node_id self, const configured& change) {
  spdlog::info("replica {}: the group is {}, by slot {}", to_string(self), to_string(change.group),
               to_string(change.group.at));
}

/// A node has many partitions, so they log only results, and no attempts.
template <class Change>
void log_named_change(const std::string& group, const Change& change) {
  if constexpr (std::is_same_v<Change, leader_changed>) {
    if (change.leader != ballot{}) spdlog::info("{}: the leader is {}", group, to_string(change.leader.node));
  } else if constexpr (std::is_same_v<Change, configured>) {
    spdlog::info("{}: the members are {}", group, to_string(change.group));
  }
}

}  // namespace bulwark::consensus
