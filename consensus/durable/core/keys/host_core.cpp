// SPDX-License-Identifier: BSD-3-Clause
#include "host_core.hpp"

#include <algorithm>

#include "bulwark/actors/core/invariant.hpp"
#include "core/table/key_records.hpp"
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
  if (request->as<collection_lookup>()) {
    auto* const activation = parts_.shards.find(request->key);
    if (activation && activation->record.is_loaded())
      return show_collection(parts_, *activation, std::move(request));
    return context_.effects.reply(*request, host_error{host_error::code::not_handled});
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
  if (auto turn = parts_.actors.on_exited(*activation))
    fail_request(parts_, *activation, std::move(turn), handler_reply{});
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
  parts_.saves.tick();
  update_entries(parts_.builder.advance());
}

std::uint32_t host_core::on_transmitted(const std::string& key, const outgoing& entry,
                                        std::optional<attempt_failure> failure) {
  auto* const activation = parts_.shards.find(key);
  if (!activation) return 0;
  const auto failures = parts_.outboxes.on_transmitted(*activation, entry, failure);
  scheduler_.advance(*activation);
  return failures;
}

void host_core::on_unfinished_key(const std::string& key) {
  if (parts_.shards.serves(shard_of(key))) scheduler_.advance(scheduler_.activate(key));
}

read_rows host_core::begin_read(row_source source, std::size_t bytes_max) {
  auto query = parts_.reads.begin_read(source, bytes_max);
  query.host = parts_.shards.host();
  return query;
}

void host_core::end_read(row_source source, found_rows found) {
  go_on(parts_.reads.end_read(source, found));
  parts_.saves.on_rows_read();
}

void host_core::end_cached_read(cached_rows cached) {
  go_on(parts_.reads.end_cached_read(cached));
  parts_.saves.on_rows_read();
}

cold_read host_core::begin_cold_read(std::size_t bytes_max) {
  auto read = parts_.reads.begin_cold_read(bytes_max);
  read.query.host = parts_.shards.host();
  return read;
}

void host_core::end_cold_read(std::uint64_t number, found_rows found) {
  go_on(parts_.reads.end_cold_read(number, found));
  parts_.saves.on_rows_read();
}

void host_core::go_on(row_reads::progress made) {
  for (auto* activation : made.loaded) parts_.reminders.on_loaded(*activation);
  advance_all(made.loaded);
  advance_all(made.with_row);
  for (const auto& lookup : made.looked_up)
    if (auto* activation = parts_.shards.find(lookup->key)) scheduler_.advance(*activation);
  if (!made.timers) return;
  for (auto& old : made.timers->expired_requests)
    if (parts_.shards.serves(shard_of_record(old.id))) parts_.records.erase(std::move(old));
  for (const auto& key : made.timers->expired_keys) on_timer(key, due_expiry{});
  for (const auto& key : made.timers->reminders) on_timer(key, due_reminder{});
  parts_.reminders.note_suspects(std::move(made.timers->suspects));
}

void host_core::on_stale_keys(std::uint64_t question, std::optional<key_data::checked_rows> found) {
  update_entries(parts_.builder.on_searched(question, std::move(found)));
}

void host_core::update_entries(const index_builder::updates& stale) {
  for (const auto& key : stale.keys) on_timer(key, index_update{stale.batch});
}

void host_core::on_elements(const std::string& key, std::uint64_t question,
                            const std::optional<key_data::element_page>& page) {
  auto* const activation = parts_.shards.find(key);
  if (!activation) return;
  turn_checks::on_elements(*activation, question, page);
  parts_.upkeep.on_elements(*activation, question, page);
  scheduler_.advance(*activation);
}

void host_core::on_owners_found(const std::string& key, std::uint64_t question,
                                const std::optional<key_data::found_entries>& found) {
  auto* const activation = parts_.shards.find(key);
  if (!activation) return;
  parts_.claims.on_owners_found(*activation, question, found);
  scheduler_.advance(*activation);
}

bool host_core::needs_exchange() const {
  return parts_.saves.needs_exchange() || parts_.reads.needs_exchange() || parts_.offers.needs_exchange() ||
         parts_.records.needs_exchange() || parts_.builder.needs_exchange();
}

std::size_t host_core::fill(exchange& command, std::size_t bytes_max) {
  parts_.shards.fill(command);
  parts_.reads.fill(command, bytes_max);
  parts_.records.fill(command);
  parts_.offers.fill(command);
  parts_.builder.fill(command);
  command.extension.knows_rows = true;
  command.extension.is_preemptible = context_.settings.is_preemptible;
  sent_ms_ = command.now_ms;
  request_retention_ms_ = command.retention_ms;
  may_isolate_ = command.may_isolate;
  return parts_.saves.fill(command, bytes_max);
}

void host_core::settle(view& reply, instant lease_end, packed erased_state) {
  if (reply.extension.revision > 0) parts_.reminders.choose_suspect(reply, may_isolate_);
  const bool had_rows = context_.table.has_rows();
  // Others have written the rows of a new shard, and so has a table before version 7.
  if (reply.version != parts_.shards.version() || !had_rows)
    parts_.revisions.raise_floor(reply.extension.revision);
  if (reply.extension.catalog_version != context_.table.catalog_version)
    context_.indexer = record_indexer{std::move(reply.extension.indexes)};
  context_.lease_end = lease_end;
  context_.table = {
      .is_version_2 = reply.is_version_2,
      .is_version_3 = reply.is_version_3,
      .is_version_6 = reply.is_version_6,
      .is_full = reply.is_version_2 ? reply.usage.key_bytes >= context_.bytes_max() : reply.is_full,
      .are_requests_full = reply.usage.request_bytes >= context_.request_bytes_max(),
      .key_bytes = reply.usage.key_bytes,
      .isolated_key = reply.isolated_key,
      .erased_state = std::move(erased_state),
      .revision = reply.extension.revision,
      .guard = {parts_.shards.host(), reply.extension.guard},
      .are_resets_full = reply.extension.are_resets_full,
      .clocks = reply.extension.clocks,
      .sent_ms = sent_ms_,
      .request_retention_ms = request_retention_ms_,
      .is_version_9 = reply.extension.is_version_9,
      .catalog_version = reply.extension.catalog_version};
  parts_.shards.settle(reply);
  parts_.records.settle();
  parts_.offers.settle(reply);
  parts_.builder.settle(reply);
  advance_all(parts_.saves.settle());
  go_on(parts_.reads.settle(reply));
  if (!had_rows && context_.table.has_rows()) parts_.records.read_missing_rows();
  scheduler_.on_lease_renewed();
  for (const auto shard : reply.to_give_up) release(shard);
  // An unfinished key stays active on its host, so the table is searched only when a shard arrives.
  if (const auto shards =
          reply.is_version_3 ? parts_.shards.take_newly_served() & reply.unfinished_shards : 0)
    context_.effects.find_unfinished_keys(shards);
  for (const auto& key : reply.due) on_timer(key, due_reminder{});
  if (!reply.isolated_key.empty()) on_timer(reply.isolated_key, due_reminder{});
  update_entries(parts_.builder.advance());
}

void host_core::release(std::uint32_t shard) {
  if (parts_.shards.releasing_since(shard)) return;
  if (std::ranges::contains(parts_.actors.in_phase(actor_phase::stuck), shard, &key_activation::shard))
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

void host_core::on_timer(const std::string& key, request_kind kind) {
  if (!parts_.shards.serves(shard_of(key))) return;
  if (std::holds_alternative<due_reminder>(kind) && context_.effects.is_work_paused()) return;
  auto request = context_.effects.make_request();
  request->key = key;
  request->kind = std::move(kind);
  scheduler_.enqueue(std::move(request));
}

}  // namespace bulwark::consensus::keys
