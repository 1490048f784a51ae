// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>

#include "bulwark/consensus/member_board.hpp"
#include "bulwark/kv/core/commands.hpp"

namespace bulwark::node {

/// A member with this role understands extended batches of the store, see kv::batch_header.
inline constexpr const char* extended_store_role = "kv2";

/// A member with this role knows the third rules of the store, and the register's setting for client TLS.
inline constexpr const char* third_rules_role = "kv3";

/// Names a member that lacks the role. Returns an empty string if none does.
inline std::string member_without(const char* role, const membership_group& group) {
  for (const auto& [node, member] : group.nodes().all())
    if (member.state != member_state::removed && std::ranges::count(member.roles, role) == 0)
      return "n" + std::to_string(node) + " runs an older program, or did when it was up last";
  return {};
}

/// Chooses the rules by the members as of the entry that is being applied, so a replay chooses the same.
inline std::function<kv::store_rules()> rules_of_members(
    const std::shared_ptr<consensus::member_board>& board) {
  return [left = board->as_applied(), board] {
    const auto group = board->as_applied();
    const bool has_members = group != left && !group->nodes().all().empty();
    return has_members && member_without(third_rules_role, *group).empty() ? kv::store_rules::third
                                                                           : kv::store_rules::second;
  };
}

/// For one machine, which is about to read its log: names a member that lacks that role.
inline std::function<std::string()> obstacle_to_extending(
    const std::shared_ptr<consensus::member_board>& board) {
  // What a machine before it has left on the board is no part of the log so far.
  return [left = board->as_applied(), board]() -> std::string {
    const auto group = board->as_applied();
    if (group == left) return {};
    return member_without(extended_store_role, *group);
  };
}

}  // namespace bulwark::node
