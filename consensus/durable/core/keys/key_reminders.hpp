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
  std::uint64_t outcome_serial_ = 0;  ///< The key's next reminder waits for the save with this number.
};

/// Decides when reminders run, and owns the backoff of those that fail.
///
/// Invariant: A reminder runs only when the table shows it as the one to blame for a crash. So the outcome of
///            the key's previous reminder is saved by then, and from version 7 on, so is `is_reminding`.
class key_reminders {
 public:
  key_reminders(const host_context& context, save_queue& saves) : context_{context}, saves_{saves} {}

  /// Counts a crash if the key's previous host has left a reminder running.
  void on_loaded(key_activation& activation);
  /// Saves that the key's first reminder is about to run. Returns false while it must wait for that.
  [[nodiscard]] bool announce(key_activation& activation);
  /// Takes the announcement back if the reminder has not begun and no longer waits.
  void withdraw(key_activation& activation);
  /// Returns the name of the key's first reminder if that may run now.
  [[nodiscard]] std::optional<std::string> begin(key_activation& activation);
  /// Call this for every turn whose changes are kept.
  void on_turn_committed(key_activation& activation, const key_request& turn, const turn_result& result);
  /// Schedules the next attempt of the key's first reminder, and returns the delay.
  duration on_failed(key_activation& activation, bool is_node_lost);
  void revive(key_activation& activation, const std::string& name);

  void forget_key(const key_activation& activation);
  void forget_shard(std::uint32_t shard) { delays_[shard].clear(); }

  /// These two do for version 7 what earlier tables do: they name one of the suspects in each view.
  void note_suspects(std::vector<std::string> keys) { suspects_ = std::move(keys); }
  void choose_suspect(view& reply, bool may_isolate) const;

 private:
  [[nodiscard]] bool may_run(const key_activation& activation) const;
  void save_outcome(key_activation& activation);
  void forget(const key_activation& activation, const std::string& name);

  const host_context& context_;
  save_queue& saves_;
  std::vector<std::string> suspects_;
  /// The delays are found by shard, key and name. They outlive the key's activation.
  std::array<std::map<std::string, std::map<std::string, backoff>>, shard_count> delays_;
};

}  // namespace bulwark::consensus::keys
