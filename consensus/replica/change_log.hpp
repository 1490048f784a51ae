// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/core/replica.hpp"

/// What the log of a node says when who leads, or who belongs to a group, changes.
namespace bulwark::consensus {

inline void log_change(node_id self, const leader_changed& what) {
  spdlog::info("replica {}: follows {}", to_string(self),
               what.leader == ballot{} ? "no leader" : to_string(what.leader));
}

inline void log_change(node_id self, const transferred& what) {
  spdlog::info("replica {}: a transfer of leadership ended with {}; {} leads", to_string(self),
               to_string(what.result), what.leader == node_id::none ? "nobody" : to_string(what.leader));
}

inline void log_change(node_id self, const members_changed& what) {
  spdlog::info("replica {}: a change of the group ended with {}", to_string(self), to_string(what.result));
}

inline void log_change(node_id self, const configured& what) {
  spdlog::info("replica {}: the group is {}, by slot {}", to_string(self), to_string(what.group),
               to_string(what.group.at));
}

}  // namespace bulwark::consensus
