// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>

#include "bulwark/consensus/member_board.hpp"

namespace bulwark::node {

/// A member with this role understands extended batches of the store, see kv::batch_header.
inline constexpr const char* extended_store_role = "kv2";

/// For one machine, which is about to read its log: names a member that lacks that role.
inline std::function<std::string()> obstacle_to_extending(
    const std::shared_ptr<consensus::member_board>& board) {
  // What a machine before it has left on the board is no part of the log so far.
  return [left = board->as_applied(), board]() -> std::string {
    const auto group = board->as_applied();
    if (group == left) return {};
    for (const auto& [node, one] : group->nodes().all())
      if (one.state != member_state::removed && std::ranges::count(one.roles, extended_store_role) == 0)
        return "n" + std::to_string(node) + " runs an older program, or did when it was up last";
    return {};
  };
}

}  // namespace bulwark::node
