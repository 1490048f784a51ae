// SPDX-License-Identifier: BSD-3-Clause
// This file has the messages of key_control.hpp that need no CAF.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/consensus/core/key_extension.hpp"

namespace bulwark::consensus::key_control {

/// Identifies one run of a handler of a keyed actor.
struct turn_id {
  std::string service{};
  std::string key{};
  std::uint64_t number = 0;  ///< 0 stands for no turn.
};

/// Travels from a blocked request to the turns that wait for it, directly or not. If it reaches the turn that
/// blocks the request, they are deadlocked.
struct deadlock_probe {
  std::uint64_t request = 0;
  std::vector<turn_id> path{};  ///< Each waits for the one before it. The last is the receiver.
};

/// Schedules a dead-lettered reminder for now.
struct revive_reminder {
  std::string name{};
};

enum class lock_step : std::uint8_t {
  acquire,
  call,
  prepare,
  commit,
  abort,
  // These commit in one phase. They need the newest cluster version.
  offer,
  committed,  ///< The offer was applied, or may be.
  withdraw,   ///< This is an `abort` whose sender knows that no offer of the attempt will ever be applied.
};

}  // namespace bulwark::consensus::key_control

namespace bulwark::consensus::dead_letters {

enum class outbox_action : std::uint8_t { retry, discard, discard_all };

/// Acts on an entry of the key's outbox that is the oldest for its receiver.
struct steer_outbox {
  using answer = std::uint64_t;  ///< The number of entries that have changed.
  outbox_action action = outbox_action::retry;
  keys::outbox_position position{};
};

}  // namespace bulwark::consensus::dead_letters
