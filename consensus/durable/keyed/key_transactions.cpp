// SPDX-License-Identifier: BSD-3-Clause
// Carries out the decisions of a key_lock.
#include "arbiter_messages.hpp"
#include "bulwark/actors/messages.hpp"
#include "key_activations.hpp"
#include "outbox_transport.hpp"

namespace bulwark::consensus::keys {

using key_control::lock_request;
using key_control::lock_step;

namespace {

constexpr duration inquiry_interval = std::chrono::seconds{1};
constexpr duration inquiry_timeout = std::chrono::seconds{10};

caf::error lost_hold_error() {
  return caf::make_error(service_error::not_handled,
                         std::string{"the attempt timed out, or one of its keys moved"});
}

}  // namespace

bool key_activations::is_blocked(key_activation& activation) const {
  if (!activation.duties && !activation.kept->extension().is_unfinished()) return false;
  return duties_of(activation).lock.blocks(*activation.kept);
}

const kept_key& key_activations::current_record(const key_activation& activation) {
  if (activation.duties && activation.duties->lock.is_held()) return activation.duties->lock.working_copy();
  return *activation.kept;
}

bool key_activations::run_lock_step(key_activation& activation, pending_request& request) {
  const auto& step = *request.as<lock_request>();
  auto& lock = duties_of(activation).lock;
  if (step.step == lock_step::call && lock.is_held_by(step.attempt)) return false;
  auto stored = *activation.kept;
  caf::message answer;
  switch (step.step) {
    case lock_step::acquire:
      lock.acquire(step.attempt,
                   std::min(host_.clock().now() + std::chrono::milliseconds{step.timeout_ms},
                            request.above ? request.above->deadline : instant::max()),
                   stored);
      check_again_at(activation, lock.deadline());
      if (step.only_if_free) answer = caf::make_message(true);
      break;
    case lock_step::call: answer = caf::make_message(lost_hold_error()); break;
    case lock_step::prepare:
      if (lock.prepare(step.attempt, step.calls, stored)) {
        answer = caf::make_message(!stored.extension().prepared.empty());
      } else {
        answer = caf::make_message(lost_hold_error());
      }
      break;
    case lock_step::commit:
      key_lock::commit(step.attempt, stored);
      number_outbox(activation, stored);
      break;
    case lock_step::abort:
      lock.abort(step.attempt, stored);
      roll_back_actor(activation);
      break;
  }
  reply_when_saved(activation, std::move(request), std::move(answer), std::move(stored));
  return true;
}

void key_activations::finish_transaction_call(key_activation& activation, turn_report& report) {
  auto& lock = activation.duties->lock;
  auto after = state_after(activation, report);
  if (after != lock.working_copy()) {
    if (activation.turn->as<lock_request>()->attempt.name.empty())
      throw std::length_error{"a read-only transaction must not change a key"};
    auto bytes = after.size();
    for (const auto& earlier : activation.kept->extension().outbox) bytes += earlier.size();
    require_room(activation, bytes, after);
  }
  lock.record_call(std::move(after));
  const auto turn = std::move(activation.turn);
  reply_when_saved(activation, std::move(*turn), std::move(report.answer), *activation.kept);
}

void key_activations::roll_back_actor(key_activation& activation) {
  if (activation.duties->lock.take_rollback() && activation.actor && !activation.is_stopping)
    stop(activation);
}

instant key_activations::attend_lock(key_activation& activation) {
  auto& duties = duties_of(activation);
  auto& lock = duties.lock;
  if (!lock.blocks(*activation.kept)) return instant::max();
  const auto now = host_.clock().now();
  if (lock.is_held()) {
    // A hold must not delay its shard, because its transaction may be waiting for another key of that shard.
    const bool must_move = vacating_[shard_of(*activation.key)] && !activation.turn;
    if (now < lock.deadline() && !must_move) return lock.deadline();
    if (activation.turn) {
      fail_turn(activation, lost_hold_error());
      stop(activation);
    }
    lock.release();
    roll_back_actor(activation);
    return instant::max();
  }
  if (const auto due = std::max(lock.deadline(), duties.next_inquiry); now < due) return due;
  duties.next_inquiry = now + inquiry_interval;
  if (!permit_->may_act(now)) return duties.next_inquiry;
  const auto attempt = activation.kept->extension().prepared.front().attempt;
  ask(find_key(node_, arbitration::arbiter_service, attempt.name), inquiry_timeout,
      arbitration::resolve{attempt})
      .start(&host_, [this, attempt, key = *activation.key](const caf::expected<bool>& has_committed) {
        if (!has_committed) return;
        caf::anon_send(keyed_ref{caf::actor_cast<caf::actor>(&host_)}[key],
                       lock_request{*has_committed ? lock_step::commit : lock_step::abort, attempt});
      });
  return duties.next_inquiry;
}

}  // namespace bulwark::consensus::keys
