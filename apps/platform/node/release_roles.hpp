// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <string>

#include "bulwark/supervision/core/membership_group.hpp"

namespace bulwark::node {

// These roles tell the other members which release a node runs. Nodes without the store announce them too.

/// A member with this role understands extended batches of the store, see kv::batch_header.
inline constexpr const char* extended_store_role = "kv2";

/// A member with this role knows the third rules of the store, and the node registry's setting for client
/// TLS.
inline constexpr const char* third_rules_role = "kv3";

/// A member with this role understands typed batches, and knows the fourth rules of the store.
inline constexpr const char* typed_store_role = "kv4";

/// Names a member that lacks the role. Returns an empty string if none does. The store's state machine
/// returns this text, so it must not change.
inline std::string member_without(const char* role, const membership_group& group) {
  for (const auto& [node, member] : group.nodes().all())
    if (member.state != member_state::removed && std::ranges::count(member.roles, role) == 0)
      return "n" + std::to_string(node) + " runs an older program, or did when it was up last";
  return {};
}

}  // namespace bulwark::node
