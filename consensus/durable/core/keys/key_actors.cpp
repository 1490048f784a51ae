// SPDX-License-Identifier: BSD-3-Clause
#include "key_actors.hpp"

#include "bulwark/actors/core/invariant.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

key_request_ptr key_actors::begin_turn(key_activation& activation, key_request_ptr request,
                                       const kept_key& record) {
  auto& actor = activation.actor;
  BULWARK_INVARIANT(actor.is_ready() && context_.has_lease());
  if (!context_.effects.run_handler(*request, actor.handle_, record, activation.record.token()))
    return request;
  actor.turn_ = std::move(request);
  enter(activation, actor_phase::busy);
  return nullptr;
}

key_request_ptr key_actors::end_turn(key_activation& activation) {
  enter(activation, actor_phase::idle);
  return std::move(activation.actor.turn_);
}

void key_actors::stop(key_activation& activation) {
  BULWARK_INVARIANT(!activation.actor.turn_);
  if (activation.actor.phase_ != actor_phase::idle) return;
  enter(activation, actor_phase::stopping);
  context_.effects.kill_actor(activation.actor.handle_);
}

void key_actors::stop_idle(std::size_t awake_max) {
  constexpr std::size_t timeouts_per_call_max = 2048;
  const auto& idle = in_phase(actor_phase::idle);
  for (auto left = timeouts_per_call_max; left > 0 && overdue(actor_phase::idle, context_.settings.idle);
       --left)
    stop(*idle.front());
  while (!idle.empty() && idle.size() + in_phase(actor_phase::busy).size() > awake_max) stop(*idle.front());
}

key_request_ptr key_actors::on_exited(key_activation& activation) {
  enter(activation, actor_phase::none);
  activation.actor.handle_.reset();
  return std::move(activation.actor.turn_);
}

key_activation* key_actors::overdue(actor_phase phase, duration limit) const {
  const auto& keys = in_phase(phase);
  return !keys.empty() && context_.now() - keys.front()->actor.since_ >= limit ? keys.front() : nullptr;
}

void key_actors::abandon(const host_error& cause) const {
  for (const auto& keys : by_phase_)
    for (const auto* activation : keys) {
      context_.effects.kill_actor(activation->actor.handle_);
      if (const auto* turn = activation->actor.turn()) context_.effects.reply(*turn, cause);
    }
}

void key_actors::enter(key_activation& activation, actor_phase next) {
  const auto list_of = [this](actor_phase phase) -> auto& {
    return by_phase_.at(static_cast<std::size_t>(phase));
  };
  auto& actor = activation.actor;
  if (next == actor_phase::none) {
    list_of(actor.phase_).erase(actor.position_);
  } else if (actor.phase_ == actor_phase::none) {
    actor.position_ = list_of(next).insert(list_of(next).end(), &activation);
  } else {
    list_of(next).splice(list_of(next).end(), list_of(actor.phase_), actor.position_);
  }
  actor.phase_ = next;
  actor.since_ = context_.now();
}

}  // namespace bulwark::consensus::keys
