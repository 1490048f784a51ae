// SPDX-License-Identifier: BSD-3-Clause
#include "key_locks.hpp"

#include <algorithm>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

bool key_locks::is_locked(const key_activation& activation) {
  static const key_lock unused;
  const auto& state = activation.lock.state_;
  return activation.offer.is_open() || (state ? state->lock : unused).blocks(activation.stored());
}

const kept_key& key_locks::visible_record(const key_activation& activation) {
  return activation.lock.is_held() ? activation.lock.state_->lock.working_copy() : activation.stored();
}

host_error key_locks::lost_hold_error() {
  return {host_error::code::not_handled, "the attempt timed out, or one of its keys moved"};
}

const key_lock* key_locks::hold_of(const key_activation& activation, const attempt_id& attempt) {
  const auto& state = activation.lock.state_;
  return state && state->lock.is_held_by(attempt) ? &state->lock : nullptr;
}

std::optional<key_reply> key_locks::run(key_activation& activation, const key_request& request) {
  using key_control::lock_step;
  const auto& operation = *request.as<lock_operation>();
  auto& lock = state_of(activation).lock;
  if (operation.step == lock_step::acquire) {
    lock.acquire(operation.attempt, std::min(context_.now() + operation.hold_time, request.deadline),
                 activation.stored());
    wakeups_.wake_by(activation, lock.deadline());
    return operation.only_if_free ? key_reply{true} : key_reply{};
  }
  if (operation.step == lock_step::call) {
    if (lock.is_held_by(operation.attempt)) return std::nullopt;
    return lost_hold_error();
  }
  auto stored = activation.stored();
  if (operation.step == lock_step::prepare) {
    if (!lock.prepare(operation.attempt, operation.calls, stored)) return lost_hold_error();
    return key_reply{saves_.change(activation, std::move(stored))};
  }
  if (operation.step == lock_step::commit) {
    key_lock::commit(operation.attempt, stored);
  } else {
    lock.abort(operation.attempt, stored);
    roll_back_actor(activation);
  }
  saves_.change(activation, std::move(stored));
  return empty_reply{};
}

void key_locks::record_call(key_activation& activation, kept_key after) {
  state_of(activation).lock.record_call(std::move(after));
}

bool key_locks::has_hold_expired(const key_activation& activation) const {
  return activation.lock.is_held() && context_.now() >= activation.lock.state_->lock.deadline();
}

void key_locks::end_hold(key_activation& activation) {
  if (!activation.lock.is_held()) return;
  state_of(activation).lock.release();
  roll_back_actor(activation);
}

void key_locks::end_committed_hold(key_activation& activation) { activation.lock.state_.reset(); }

void key_locks::attend(key_activation& activation) {
  constexpr duration inquiry_interval = std::chrono::seconds{1};
  if (!is_locked(activation)) return;
  auto& [lock, next_inquiry] = state_of(activation);
  if (lock.is_held()) return wakeups_.wake_by(activation, lock.deadline());
  if (context_.now() >= std::max(lock.deadline(), next_inquiry)) {
    next_inquiry = context_.now() + inquiry_interval;
    if (context_.has_lease())
      context_.effects.ask_arbiter(activation.key(),
                                   activation.stored().extension().prepared.front().attempt);
  }
  wakeups_.wake_by(activation, std::max(lock.deadline(), next_inquiry));
}

lock_slot::state& key_locks::state_of(key_activation& activation) {
  auto& state = activation.lock.state_;
  if (!state) state = std::make_unique<lock_slot::state>();
  return *state;
}

void key_locks::roll_back_actor(key_activation& activation) {
  if (state_of(activation).lock.take_rollback()) actors_.stop(activation);
}

}  // namespace bulwark::consensus::keys
