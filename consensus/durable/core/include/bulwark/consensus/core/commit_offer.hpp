// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

#include "bulwark/consensus/core/joint_command.hpp"
#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::one_phase {

// This header is internal and is not installed.

enum class offer_kind : std::uint8_t {
  unchanged,  ///< The key has nothing to commit and is free again, or the name is undecided.
  offered,
  declined,  ///< The attempt must commit in two phases. It still holds its key.
  decided,   ///< The name has an outcome, which is the state in `change`.
};

/// Lets the caller of a transaction save a key in the place of its host, for as long as the guard holds.
struct commit_offer {
  offer_kind kind = offer_kind::unchanged;
  guard_value guard{};
  keys::record_change change{};
};

}  // namespace bulwark::consensus::one_phase

namespace bulwark::consensus::keys {

using one_phase::commit_offer, one_phase::offer_kind;

/// Makes a joint command report the guard of the exchange's host, and revoke the guards of all hosts that may
/// lose keys by it. Every exchange of a table whose hosts make offers needs this.
inline void add_guards(const exchange& command, joint_command& joint) {
  for (const auto& lost : command.silent) joint.revoked.push_back(lost.id);
  if (command.extension.renews_guard || command.leaves) joint.revoked.push_back(command.host.id);
  if (!command.leaves) joint.wanted.push_back(command.host.id);
}

}  // namespace bulwark::consensus::keys
