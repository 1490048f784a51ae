// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/actors/declared_messages.hpp"

/// These messages are addressed to a key, but its host handles them.
namespace bulwark::consensus::key_control {

/// Identifies one run of a handler of a keyed actor.
struct turn_id {
  std::string service{};
  std::string key{};
  std::uint64_t number = 0;  ///< 0 stands for no turn.
};
BULWARK_FIELDS(turn_id)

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

}  // namespace bulwark::consensus::key_control

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::key_control, 175, deadlock_probe, revive_reminder)
