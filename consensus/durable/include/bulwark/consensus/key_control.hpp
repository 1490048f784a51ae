// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/core/key_control_messages.hpp"

namespace bulwark::consensus::keys {

BULWARK_FIELDS(attempt_id)
BULWARK_FIELDS(outbox_position)
BULWARK_FIELDS(outgoing)

}  // namespace bulwark::consensus::keys

/// These messages are addressed to a key, but its host handles them.
namespace bulwark::consensus::key_control {

BULWARK_FIELDS(turn_id)

/// One step of a transaction at one of its keys; see key_lock. The answer to `prepare` says whether the key
/// has changed, and that to `call` comes from the key's handler.
struct lock_request {
  lock_step step = lock_step::acquire;
  keys::attempt_id attempt{};
  std::int64_t timeout_ms = 0;  ///< For `acquire`: how long the hold may last.
  std::uint32_t calls = 0;      ///< For `prepare`: how many calls the attempt has made.
  caf::message content{};       ///< For `call`.
  /// For `acquire`: the key must not make it wait, and answers whether it has granted the lock.
  bool only_if_free = false;
  /// For `committed`: the revision of the table that has the change, or 0 if the outcome is unknown.
  std::uint64_t revision = 0;
};

/// Carries a message from an outbox. The host passes it to the key's handler unless it has a receipt for it.
struct delivery {
  std::string sender{};  ///< This is empty if the message is idempotent.
  keys::outbox_position position{};
  std::string type{};
  packed value{};
};

/// Delays a request until the key has a retention or has no label, but at most for the given time. Other
/// requests do not wait meanwhile.
struct when_finished {
  std::int64_t wait_ms = 0;
  caf::message content{};
};

}  // namespace bulwark::consensus::key_control

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::key_control, 175, deadlock_probe, revive_reminder,
                              lock_request, delivery, when_finished)

/// These messages are addressed to a key, too. They need the newest cluster version.
namespace bulwark::consensus::dead_letters {

/// Wraps a delivery or the call of a transaction that may crash its node; see crash_policy.hpp. The host
/// refuses it while its process runs another suspect.
struct suspect_call {
  std::uint64_t id = 0;
  caf::message content{};
};

}  // namespace bulwark::consensus::dead_letters

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::dead_letters, 198, suspect_call, steer_outbox)
