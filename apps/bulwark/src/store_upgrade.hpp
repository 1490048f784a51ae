// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "bulwark/consensus/member_board.hpp"
#include "bulwark/kv/core/commands.hpp"
#include "node/release_roles.hpp"

namespace bulwark::node {

/// Chooses the rules by the members as of the entry that is being applied, so a replay chooses the same.
inline std::function<kv::store_rules()> rules_of_members(
    const std::shared_ptr<consensus::member_board>& board) {
  return [stale_group = board->as_applied(), board] {
    const auto group = board->as_applied();
    const bool has_members = group != stale_group && !group->nodes().all().empty();
    if (has_members && member_without(typed_store_role, *group).empty()) return kv::store_rules::fourth;
    return has_members && member_without(third_rules_role, *group).empty() ? kv::store_rules::third
                                                                           : kv::store_rules::second;
  };
}

/// Returns a function that names a member which lacks the role for a version of batches. Each state machine
/// needs its own, created before it replays the log.
inline std::function<std::string()> extension_blocker(const std::shared_ptr<consensus::member_board>& board,
                                                      const char* role) {
  // The membership that the previous state machine has published does not belong to the log replayed so far.
  return [stale_group = board->as_applied(), board, role]() -> std::string {
    const auto group = board->as_applied();
    if (group == stale_group) return {};
    return member_without(role, *group);
  };
}

}  // namespace bulwark::node
