// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "key_actors.hpp"
#include "key_claims.hpp"
#include "key_locks.hpp"
#include "key_offers.hpp"
#include "key_outboxes.hpp"
#include "key_reminders.hpp"
#include "key_upkeep.hpp"
#include "key_wakeups.hpp"
#include "request_queue.hpp"
#include "save_queue.hpp"
#include "turn_checks.hpp"

namespace bulwark::consensus::keys {

/// Has everything that a host knows about a key in use. Each member can be changed only by the part of the
/// core in whose header it is declared.
struct key_activation {
  [[nodiscard]] const std::string& key() const { return *name; }
  /// Returns the record after the last turn, which may be unsaved. @pre record.is_loaded()
  [[nodiscard]] const kept_key& stored() const { return record.stored(); }

  const std::string* name = nullptr;
  std::uint32_t shard = 0;
  key_record record;
  request_queue queue;
  actor_slot actor;
  lock_slot lock;
  offer_slot offer;
  outbox_slot outbox;
  reminder_slot reminder;
  wakeup_slot wakeup;
  claim_slot claim;
  check_slot check;
  upkeep_slot upkeep;
};

}  // namespace bulwark::consensus::keys
