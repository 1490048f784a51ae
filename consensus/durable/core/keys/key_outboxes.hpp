// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>

#include "bulwark/consensus/core/outbox_crashes.hpp"
#include "bulwark/consensus/core/outbox_sender.hpp"
#include "key_wakeups.hpp"
#include "save_queue.hpp"

namespace bulwark::consensus::keys {

class outbox_slot {
  friend class key_outboxes;
  struct state {
    outbox_sender sender;
    outbox_crashes crashes;
    /// These attempts have ended while the key could not be changed.
    std::vector<std::pair<outgoing, std::optional<attempt_failure>>> ended;
  };
  std::unique_ptr<state> state_;  ///< Most keys never need it.
};

/// Owns the attempts to send the outboxes of keys; see outbox_sender and outbox_crashes.
///
/// Invariants: (1) An entry is sent only after it is saved, and only while the host holds its lease.
///             (2) An entry stays until its receiver has confirmed it, or an operator discards it.
class key_outboxes {
 public:
  key_outboxes(const host_context& context, save_queue& saves, key_wakeups& wakeups)
      : context_{context}, saves_{saves}, wakeups_{wakeups} {}

  /// Sends what is due, and schedules the key's next wakeup. A key that is moving leaves that to its next
  /// host.
  void attend(key_activation& activation, bool is_moving);

  /// Takes the last entry of a transmission, and ignores one that has left the outbox. Returns how often the
  /// receiver has failed in a row.
  std::uint32_t on_transmitted(key_activation& activation, const outgoing& entry,
                               std::optional<attempt_failure> failure);

  /// Returns the number of entries that the operator's command has changed.
  std::uint64_t steer(key_activation& activation, const dead_letters::steer_outbox& command);

  /// See outbox_sender::bytes_stuck_elsewhere().
  [[nodiscard]] static std::size_t bytes_stuck_elsewhere(const key_activation& activation,
                                                         const kept_key& after);

 private:
  static outbox_slot::state& state_of(key_activation& activation);
  void attempt(key_activation& activation, outgoing entry);
  void on_confirmed(key_activation& activation, const outgoing& entry);
  std::uint32_t on_failed(key_activation& activation, const outgoing& entry, attempt_failure failure);
  void withdraw_attempts(key_activation& activation);
  /// Saves what outbox_crashes has changed in this copy of an entry.
  void store_crashes(key_activation& activation, const outgoing& entry);

  const host_context& context_;
  save_queue& saves_;
  key_wakeups& wakeups_;
};

}  // namespace bulwark::consensus::keys
