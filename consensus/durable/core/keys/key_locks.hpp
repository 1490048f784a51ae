// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <optional>

#include "bulwark/consensus/core/key_lock.hpp"
#include "key_actors.hpp"
#include "key_wakeups.hpp"
#include "save_queue.hpp"

namespace bulwark::consensus::keys {

class lock_slot {
 public:
  [[nodiscard]] bool is_held() const { return state_ && state_->lock.is_held(); }
  /// @pre is_held()
  [[nodiscard]] const attempt_id& holder() const { return state_->lock.holder(); }

 private:
  friend class key_locks;
  struct state {
    key_lock lock;
    instant next_inquiry{};  ///< A prepared key does not ask its arbiter again before this time.
  };
  std::unique_ptr<state> state_;  ///< Most keys never need it.
};

/// Owns the part that keys have in transactions; see key_lock.
///
/// Invariants: (1) An actor that has seen discarded changes is stopped before the key's next turn.
///             (2) A prepared key keeps asking its arbiter, and never decides by itself.
class key_locks {
 public:
  key_locks(const host_context& context, save_queue& saves, key_actors& actors, key_wakeups& wakeups)
      : context_{context}, saves_{saves}, actors_{actors}, wakeups_{wakeups} {}

  /// Returns whether only the steps of a transaction may run.
  [[nodiscard]] static bool is_locked(const key_activation& activation);
  /// Returns the record from which the key's next turn starts.
  [[nodiscard]] static const kept_key& visible_record(const key_activation& activation);
  [[nodiscard]] static host_error lost_hold_error();
  /// Returns null unless the attempt holds the key.
  [[nodiscard]] static const key_lock* hold_of(const key_activation& activation, const attempt_id& attempt);

  /// Returns nothing for a call that the key's handler must answer.
  [[nodiscard]] std::optional<key_reply> run(key_activation& activation, const key_request& request);
  /// Keeps the result of such a call until the attempt ends.
  static void record_call(key_activation& activation, kept_key after);

  [[nodiscard]] bool has_hold_expired(const key_activation& activation) const;
  /// Discards the holder's changes. @pre The actor is not busy.
  void end_hold(key_activation& activation);
  /// The actor keeps its changes, which are saved.
  static void end_committed_hold(key_activation& activation);
  /// Asks the arbiter if that is due, and schedules the key's next wakeup.
  void attend(key_activation& activation);

 private:
  static lock_slot::state& state_of(key_activation& activation);
  void roll_back_actor(key_activation& activation);

  const host_context& context_;
  save_queue& saves_;
  key_actors& actors_;
  key_wakeups& wakeups_;
};

}  // namespace bulwark::consensus::keys
