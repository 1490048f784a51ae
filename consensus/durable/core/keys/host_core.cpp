// SPDX-License-Identifier: BSD-3-Clause
#include "host_core.hpp"

#include <algorithm>

#include "bulwark/actors/core/invariant.hpp"
#include "deadlocks.hpp"
#include "turns.hpp"

namespace bulwark::consensus::keys {

host_core::host_core(host_settings settings, host_effects& effects, std::uint64_t host)
    : context_{std::move(settings), effects} {
  parts_.shards.reset(host);
}

void host_core::admit(key_request_ptr request) {
  if (const auto* probe = request->as<key_control::deadlock_probe>()) {
    if (auto* activation = parts_.shards.find(request->key)) follow_probe(context_, *activation, *probe);
    return context_.effects.reply(*request, empty_reply{});
  }
  if (const auto* call = request->as<idempotent_call>();
      call && (call->name.empty() || call->name.size() > key_bytes_max))
    return context_.effects.reply(
        *request, host_error{host_error::code::invalid, "the idempotency key must have 1 to 255 bytes"});
  scheduler_.enqueue(std::move(request));
}

void host_core::on_turn_finished(const std::string& key, turn_result result) {
  auto* const activation = parts_.shards.find(key);
  BULWARK_INVARIANT(activation && activation->actor.turn());
  finish_turn(parts_, *activation, std::move(result));
  scheduler_.advance(*activation);
}

void host_core::on_actor_exited(const std::string& key) {
  auto* const activation = parts_.shards.find(key);
  BULWARK_INVARIANT(activation != nullptr);
  if (const auto turn = parts_.actors.on_exited(*activation))
    fail_request(parts_, *activation, *turn, handler_reply{});
  scheduler_.advance(*activation);
}

void host_core::tick(std::size_t awake_max) {
  auto& actors = parts_.actors;
  probe_blocked_requests(context_, actors);
  advance_all(parts_.wakeups.take_due(context_.now()));
  while (auto* activation = actors.overdue(actor_phase::busy, context_.settings.turn_limit))
    abort_turn(parts_, *activation, host_error{host_error::code::hung});
  while (auto* activation = actors.overdue(actor_phase::stopping, context_.settings.turn_limit)) {
    actors.mark_stuck(*activation);
    parts_.shards.end_release(activation->shard);
    scheduler_.advance(*activation);
  }
  actors.stop_idle(awake_max);
}

std::uint32_t host_core::on_transmitted(const std::string& key, const outgoing& entry,
                                        std::optional<attempt_failure> failure) {
  auto* const activation = parts_.shards.find(key);
  if (!activation || !activation->record.is_loaded()) return 0;
  std::uint32_t failures = 0;
  if (failure) {
    failures = parts_.outboxes.on_failed(*activation, entry, *failure);
  } else {
    parts_.outboxes.on_confirmed(*activation, entry);
  }
  scheduler_.advance(*activation);
  return failures;
}

void host_core::on_unfinished_key(const std::string& key) {
  if (parts_.shards.serves(shard_of(key))) scheduler_.advance(scheduler_.activate(key));
}

bool host_core::needs_exchange() const {
  return parts_.saves.needs_exchange() || parts_.loads.length() > 0 || parts_.records.needs_exchange();
}

std::size_t host_core::fill(exchange& command, std::size_t bytes_max) {
  parts_.shards.fill(command);
  parts_.loads.fill(command, bytes_max);
  parts_.records.fill(command);
  return parts_.saves.fill(command, bytes_max);
}

void host_core::settle(view& reply, instant lease_end, packed erased_state) {
  const auto& settings = context_.settings;
  context_.lease_end = lease_end;
  context_.table = {
      .is_version_2 = reply.is_version_2,
      .is_version_3 = reply.is_version_3,
      .is_version_6 = reply.is_version_6,
      .is_full = reply.is_version_2 ? reply.usage.key_bytes >= settings.bytes_max : reply.is_full,
      .are_requests_full = reply.usage.request_bytes >= settings.request_bytes_max,
      .key_bytes = reply.usage.key_bytes,
      .isolated_key = reply.isolated_key,
      .erased_state = std::move(erased_state)};
  parts_.shards.settle(reply);
  advance_all(parts_.saves.settle());
  advance_all(parts_.loads.settle(reply));
  for (const auto& key : parts_.records.settle(reply))
    if (auto* activation = parts_.shards.find(key)) scheduler_.advance(*activation);
  scheduler_.on_lease_renewed();
  for (const auto shard : reply.to_give_up) release(shard);
  // An unfinished key stays active on its host, so the table is searched only when a shard arrives.
  if (const auto shards =
          reply.is_version_3 ? parts_.shards.take_newly_served() & reply.unfinished_shards : 0)
    context_.effects.find_unfinished_keys(shards);
  for (const auto& key : reply.due) on_reminder_due(key);
  if (!reply.isolated_key.empty()) on_reminder_due(reply.isolated_key);
}

void host_core::release(std::uint32_t shard) {
  if (parts_.shards.releasing_since(shard)) return;
  if (std::ranges::count(parts_.actors.in_phase(actor_phase::stuck), shard, &key_activation::shard) > 0)
    return;
  parts_.shards.begin_release(shard, context_.now());
  parts_.reminders.forget_shard(shard);
  advance_all(parts_.shards.keys_in(shard));
}

void host_core::leave() {
  parts_.shards.leave();
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) release(shard);
}

void host_core::abandon() {
  const host_error lost{host_error::code::unknown_outcome, "the key's host stopped before it could reply"};
  parts_.saves.abandon(lost);
  parts_.actors.abandon(lost);
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    for (auto* activation : parts_.shards.keys_in(shard)) {
      activation->queue.end_watches(instant::max());
      for (const auto& request : activation->queue.waiting())
        context_.effects.reply(*request, host_error{host_error::code::try_another_host});
    }
}

void host_core::advance_all(const std::vector<key_activation*>& keys) {
  for (auto* activation : keys) scheduler_.advance(*activation);
}

void host_core::on_reminder_due(const std::string& key) {
  if (!parts_.shards.serves(shard_of(key))) return;
  auto request = context_.effects.make_request();
  request->key = key;
  request->kind = due_reminder{};
  scheduler_.enqueue(std::move(request));
}

}  // namespace bulwark::consensus::keys
