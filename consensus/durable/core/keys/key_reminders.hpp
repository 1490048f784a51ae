// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <map>
#include <optional>

#include "bulwark/actors/core/backoff.hpp"
#include "save_queue.hpp"
#include "turn_result.hpp"

namespace bulwark::consensus::keys {

/// Replaces the reminder of the same name, or cancels it if the due time is 0.
void set_alarm(kept_key& stored, const alarm& changed);
/// Cancels the application's reminders. The one without a name belongs to the host.
void erase_alarms(kept_key& stored);

class reminder_slot {
  friend class key_reminders;
  std::uint64_t outcome_serial_ = 0;  ///< The outcome of the key's last reminder is saved with this number.
};

/// Decides when reminders run, and owns the backoff of those that fail.
///
/// Invariant: A reminder runs only after the outcome of the key's previous one is saved, because the table
///            blames the first reminder that it has for a crash.
class key_reminders {
 public:
  key_reminders(const host_context& context, save_queue& saves) : context_{context}, saves_{saves} {}

  /// Returns the name of the key's first reminder if that may run now.
  [[nodiscard]] std::optional<std::string> begin(key_activation& activation);
  /// Call this for every turn whose changes are kept.
  void on_turn_committed(key_activation& activation, const key_request& turn, const turn_result& result);
  /// Schedules the next attempt of the key's first reminder, and returns the delay.
  duration on_failed(key_activation& activation, bool is_node_lost);
  void revive(key_activation& activation, const std::string& name);

  void forget_key(const key_activation& activation);
  void forget_shard(std::uint32_t shard) { delays_[shard].clear(); }

 private:
  void save_outcome(key_activation& activation);
  void forget(const key_activation& activation, const std::string& name);

  const host_context& context_;
  save_queue& saves_;
  /// The delays are found by shard, key and name. They outlive the key's activation.
  std::array<std::map<std::string, std::map<std::string, backoff>>, shard_count> delays_;
};

}  // namespace bulwark::consensus::keys
