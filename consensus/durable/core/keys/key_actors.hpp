// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <any>
#include <array>
#include <list>

#include "host_context.hpp"

namespace bulwark::consensus::keys {

///     (none) --> busy <--> idle --> stopping --> stuck          An exit leads from any phase to none.
enum class actor_phase : std::uint8_t {
  idle,
  busy,
  stopping,
  stuck,  ///< It was killed, but has not returned from its handler.
  none,
};

/// Holds the actor of a key, and the request that it handles.
class actor_slot {
 public:
  [[nodiscard]] const std::any& handle() const { return handle_; }
  [[nodiscard]] actor_phase phase() const { return phase_; }
  [[nodiscard]] instant since() const { return since_; }
  [[nodiscard]] bool is_ready() const { return phase_ == actor_phase::idle || phase_ == actor_phase::none; }
  /// Returns null unless the actor is busy.
  [[nodiscard]] key_request* turn() const { return turn_.get(); }

 private:
  friend class key_actors;

  std::any handle_;
  key_request_ptr turn_;
  actor_phase phase_ = actor_phase::none;
  instant since_{};
  std::list<key_activation*>::iterator position_;
};

/// Owns the actors of a host's keys. A key must stay active while it has one.
///
/// Invariants: (1) A key has at most one actor, and the next starts only after that one has exited.
///             (2) An actor has at most one turn, which begins only while the host holds its lease.
class key_actors {
 public:
  explicit key_actors(const host_context& context) : context_{context} {}

  /// A new actor starts from `record`. Returns the request if it cannot run.
  [[nodiscard]] key_request_ptr begin_turn(key_activation& activation, key_request_ptr request,
                                           const kept_key& record);
  /// @pre The actor is busy.
  [[nodiscard]] key_request_ptr end_turn(key_activation& activation);
  /// Makes the next turn start from the key's record. @pre The actor is not busy.
  void stop(key_activation& activation);
  /// Stops the actors that have been idle for too long, or that exceed `awake_max`.
  void stop_idle(std::size_t awake_max);
  void mark_stuck(key_activation& activation) { enter(activation, actor_phase::stuck); }
  /// Returns the request that the actor was handling, if any.
  [[nodiscard]] key_request_ptr on_exited(key_activation& activation);

  /// The key that has been in the phase longest comes first. @pre phase != actor_phase::none
  [[nodiscard]] const std::list<key_activation*>& in_phase(actor_phase phase) const {
    return by_phase_[static_cast<std::size_t>(phase)];
  }
  /// Returns a key that has been in the phase for at least this long, or null.
  [[nodiscard]] key_activation* overdue(actor_phase phase, duration limit) const;
  void abandon(const host_error& cause) const;

 private:
  void enter(key_activation& activation, actor_phase next);

  const host_context& context_;
  std::array<std::list<key_activation*>, static_cast<std::size_t>(actor_phase::none)> by_phase_;
};

}  // namespace bulwark::consensus::keys
