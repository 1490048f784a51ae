// SPDX-License-Identifier: BSD-3-Clause
#include "key_scheduler.hpp"

#include <utility>

#include "turns.hpp"

namespace bulwark::consensus::keys {

// A shard moves only when its turns have ended, and a turn may wait for a call into that shard or into
// another one that is moving. So calls from keyed actors still run while a turn looks blocked, which means
// that it has lasted for half as long as the move. That threshold grows, so a steady stream of calls cannot
// delay the move forever.
bool key_scheduler::accepts(const key_request& request) const {
  const auto shard = shard_of(request.key);
  if (!host_.shards.owns(shard)) return false;
  const auto since = host_.shards.releasing_since(shard);
  if (!since || request.as<key_control::deadlock_probe>()) return true;
  if (request.is_step(key_control::lock_step::committed) ||
      request.is_step(key_control::lock_step::withdraw)) {
    const auto* activation = host_.shards.find(request.key);
    if (activation && activation->offer.is_open()) return true;
  }
  if (request.caller.number == 0) return false;
  const auto halfway = *since + (host_.context.now() - *since) / 2;
  for (const auto* activation : host_.actors.in_phase(actor_phase::busy)) {
    if (activation->actor.since() > halfway) break;
    if (activation->shard == shard) return true;
  }
  return false;
}

key_activation& key_scheduler::activate(const std::string& key) {
  const auto activated = host_.shards.activate(key);
  auto& activation = activated.first;
  if (activated.second) host_.reads.add(activation);
  host_.saves.ask_for_row(activation);
  host_.saves.set_token(activation, host_.shards.grants()[activation.shard].token);
  return activation;
}

void key_scheduler::enqueue(key_request_ptr request) {
  auto& effects = host_.context.effects;
  auto& activation = activate(request->key);
  if (request->needs_free_key() && (activation.actor.turn() || !activation.queue.waiting().empty()))
    return effects.reply(*request, false);
  auto* const queued = activation.queue.offer(std::move(request), host_.context);
  if (!queued) return;
  queued->number = ++last_request_number_;
  queued->next_exchange = host_.saves.next_exchange();
  host_.records.look_up(*queued);
  if (const auto* reason = queued->is_traced ? reason_to_wait(activation, *queued) : nullptr)
    effects.trace(*queued, "wait", reason);
  advance(activation);
}

const char* key_scheduler::reason_to_wait(const key_activation& activation,
                                          const key_request& request) const {
  if (!activation.record.is_loaded()) return "for the key's state to load";
  if (key_locks::is_locked(activation) && !request.passes_lock())
    return "for a transaction that holds the key";
  if (!activation.actor.is_ready() || activation.queue.waiting().front().get() != &request)
    return "for the key's earlier requests";
  if (request.lookup) return "for the lookup of its idempotency key";
  return host_.context.has_lease() ? nullptr : "for the node to renew its lease";
}

void key_scheduler::advance(key_activation& activation) {
  const bool is_moving = host_.shards.releasing_since(activation.shard).has_value();
  if (is_moving) reroute_waiting(activation);
  if (!activation.record.is_loaded()) return;
  attend(activation, is_moving);
  if (activation.actor.phase() == actor_phase::stuck)
    for (const auto& request : activation.queue.take_if([](const key_request&) { return true; }))
      host_.context.effects.reply(
          *request, host_error{host_error::code::not_handled, "the key's actor is blocked in a handler"});
  if (!run_waiting(activation)) return;
  if (is_moving) host_.actors.stop(activation);
  if (activation.actor.phase() != actor_phase::none || !activation.record.is_saved() ||
      activation.record.awaits_row())
    return;
  if (activation.queue.has_requests_or_watchers() || activation.lock.is_held() || activation.offer.is_open())
    return;
  // The next host of the shard resumes its unfinished keys.
  if (activation.stored().extension().is_unfinished() && !is_moving) return;
  host_.wakeups.cancel(activation);
  host_.shards.remove(activation);
}

void key_scheduler::on_lease_renewed() {
  for (const auto& key : std::exchange(awaiting_lease_, {}))
    if (auto* activation = host_.shards.find(key)) advance(*activation);
}

void key_scheduler::reroute_waiting(key_activation& activation) {
  activation.queue.end_watches(instant::max());
  for (auto& request :
       activation.queue.take_if([this](const key_request& queued) { return !accepts(queued); })) {
    request->lookup.reset();
    if (!request->is_timer()) host_.context.effects.reroute(std::move(request));
  }
}

void key_scheduler::attend(key_activation& activation, bool is_moving) {
  if (activation.offer.is_open()) return host_.offers.attend(activation, is_moving);
  resume_turn(host_, activation);
  host_.reminders.withdraw(activation);
  const bool has_expired = host_.locks.has_hold_expired(activation);
  if (activation.actor.turn()) {
    if (has_expired) abort_turn(host_, activation, key_locks::lost_hold_error());
  } else if (has_expired || is_moving) {
    // A hold must not delay its shard, because its transaction may be waiting for another key of that shard.
    host_.locks.end_hold(activation);
  }
  if (!turn_checks::has_turn(activation)) host_.claims.withdraw(activation);
  host_.locks.attend(activation);
  host_.outboxes.attend(activation, is_moving);
  const auto watched_until = is_finished(activation.stored()) ? instant::max() : host_.context.now();
  host_.wakeups.wake_by(activation, activation.queue.end_watches(watched_until));
}

bool key_scheduler::run_waiting(key_activation& activation) {
  const auto& context = host_.context;
  auto& queue = activation.queue;
  while (activation.actor.is_ready()) {
    if (queue.waiting().empty()) return true;
    const auto& first = *queue.waiting().front();
    if (key_locks::is_locked(activation) && !first.passes_lock()) {
      if (!first.needs_free_key()) return true;
      if (const auto request = queue.take_first(context)) context.effects.reply(*request, false);
    } else if (first.as<due_reminder>() && context.settings.waits_for_outbox &&
               !activation.stored().extension().outbox.empty()) {
      if (queue.waiting().size() == 1) return true;
      queue.move_first_to_end();
    } else if (!context.has_lease()) {
      awaiting_lease_.insert(activation.key());
      return false;
    } else if ((first.lookup && !first.lookup->record) || activation.record.is_next_save_full() ||
               (first.makes_offer() && !activation.record.is_saved()) ||
               (first.as<due_reminder>() &&
                (host_.upkeep.is_busy(activation, first) || !host_.reminders.announce(activation)))) {
      return false;
    } else if (auto request = queue.take_first(context)) {
      const bool had_offer = activation.offer.is_open();
      begin_turn(host_, activation, std::move(request));
      if (had_offer || !activation.stored().extension().claims.empty())
        attend(activation, host_.shards.releasing_since(activation.shard).has_value());
    }
  }
  return false;
}

}  // namespace bulwark::consensus::keys
