// SPDX-License-Identifier: BSD-3-Clause
#include "turns.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "size_limits.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration watch_time_max = std::chrono::seconds{5};

/// Does what a handler's erase() does, even if this program cannot read the state.
bool erase_key(host_parts& host, key_activation& activation) {
  auto stored = activation.stored();
  erase_alarms(stored);
  stored.state = host.context.table.erased_state;
  stored.default_version = 0;
  retire_all(stored, host.context.effects.time_of_day_ms());
  host.reminders.forget_key(activation);
  host.actors.stop(activation);
  return host.saves.change(activation, std::move(stored));
}

key_reply update_entries(host_parts& host, key_activation& activation, index_batch& batch) {
  const auto& indexer = host.context.indexer;
  for (auto& problem : indexer.list(activation.stored().state).problems) {
    problem.key = activation.key();
    batch.problems.emplace(std::pair{problem.index, activation.shard}, problem);
  }
  if (!activation.record.will_have(indexer.entries_of(activation.stored()))) host.saves.enqueue(activation);
  --batch.unfinished;
  return empty_reply{};
}

key_reply take_file_step(host_parts& host, key_activation& activation, const key_request& request,
                         const key_data::file_step& step) {
  if (!host.context.table.is_version_9) return host.context.unsupported_data_error();
  auto stored = activation.stored();
  auto problem = apply_file_step(stored, step, host.upkeep.clock());
  if (problem.empty()) problem = check_key_size(host.context, activation, request, stored);
  if (!problem.empty()) return host_error{host_error::code::invalid, "the file was not saved: " + problem};
  return host.saves.change(activation, std::move(stored));
}

std::optional<key_reply> serve_without_handler(host_parts& host, key_activation& activation,
                                               const key_request& request) {
  if (request.lookup) return host.records.known_reply(activation, request);
  if (auto answer = host.offers.run(activation, request)) return answer;
  if (request.as<lock_operation>()) return host.locks.run(activation, request);
  if (request.as<key_scan::erase_key>()) return key_reply{erase_key(host, activation)};
  if (const auto* update = request.as<index_update>())
    return update_entries(host, activation, *update->batch);
  if (const auto* step = request.as<std::shared_ptr<const key_data::file_step>>())
    return take_file_step(host, activation, request, **step);
  if (const auto* command = request.as<dead_letters::steer_outbox>())
    return key_reply{host.outboxes.steer(activation, *command)};
  if (const auto* command = request.as<key_control::revive_reminder>()) {
    host.reminders.revive(activation, command->name);
    return empty_reply{};
  }
  return std::nullopt;
}

/// Moves the state and the messages out of `result`.
kept_key record_after(const key_activation& activation, turn_result& result) {
  const auto& before = key_locks::visible_record(activation);
  kept_key after{std::move(result.state), before.alarms, before.answers, result.default_version,
                 before.extensions};
  if (activation.actor.turn()->as<due_reminder>()) after.alarms.erase(after.alarms.begin());
  if (result.is_erased) erase_alarms(after);
  for (const auto& changed : result.alarms) set_alarm(after, changed);
  if (result.outbox.empty() && !result.label_and_retention) return after;
  after.change_extension([&](key_extension& extension) {
    std::ranges::move(result.outbox, std::back_inserter(extension.outbox));
    if (result.label_and_retention)
      std::tie(extension.label, extension.retention_ms) = *result.label_and_retention;
  });
  return after;
}

void refuse_changes(host_parts& host, key_activation& activation, const std::string& problem) {
  abort_turn(host, activation, unsaved_state_error(problem));
}

void finish_transaction_call(host_parts& host, key_activation& activation, kept_key after) {
  if (after != key_locks::visible_record(activation)) {
    if (std::get<lock_operation>(activation.actor.turn()->kind).attempt.name.empty())
      return refuse_changes(host, activation, "a read-only transaction must not change a key");
    if (const auto problem = check_key_size(host.context, activation, *activation.actor.turn(), after);
        !problem.empty())
      return refuse_changes(host, activation, problem);
  }
  key_locks::record_call(activation, std::move(after));
  host.saves.reply_when_saved(activation, host.actors.end_turn(activation), handler_reply{});
}

void commit_turn(host_parts& host, key_activation& activation, kept_key after, turn_result result) {
  const auto* call = activation.actor.turn()->as<idempotent_call>();
  const bool stores_reply = call && (result.is_reply_a_value || after != activation.stored());
  if (call && result.is_reply_a_value) host.records.add_reply_for_version_1(after, *call, result.reply);
  auto problem = stores_reply ? check_reply_size(result.reply) : "";
  if (problem.empty()) problem = check_key_size(host.context, activation, *activation.actor.turn(), after);
  if (!problem.empty()) return refuse_changes(host, activation, problem);

  auto turn = host.actors.end_turn(activation);
  if (result.restarts_actor) host.actors.stop(activation);
  key_reply answer = handler_reply{host.saves.change(activation, std::move(after))};
  host.reminders.on_turn_committed(activation, *turn, result);
  if (stores_reply) {
    host.records.record_reply(activation, *turn, result.reply);
    if (result.is_reply_a_value) answer = std::move(result.reply);
  } else if (turn->as<outbox_message>()) {
    host.records.record_receipt(activation, *turn);
    answer = empty_reply{};
  }
  host.saves.reply_when_saved(activation, std::move(turn), std::move(answer));
}

void complete_turn(host_parts& host, key_activation& activation, turn_result result,
                   const element_sizes& sizes) {
  auto after = record_after(activation, result);
  if (result.is_erased) retire_all(after, host.context.effects.time_of_day_ms());
  if (!result.edits.empty())
    if (const auto problem = apply_edits(after, std::move(result.edits), sizes, host.upkeep.clock());
        !problem.empty())
      return refuse_changes(host, activation, problem);
  if (activation.actor.turn()->passes_lock())
    return finish_transaction_call(host, activation, std::move(after));
  if (!after.extension().claims.empty())
    after.change_extension([](key_extension& extension) { extension.drop_claims(); });
  commit_turn(host, activation, std::move(after), std::move(result));
}

/// The message counts as handled, as if its handler had refused it. Otherwise it would block its outbox.
void reject_delivery(host_parts& host, key_activation& activation, const host_error& cause) {
  auto turn = host.actors.end_turn(activation);
  host.actors.stop(activation);
  host.context.effects.log_failure(*turn, cause, {});
  host.records.record_receipt(activation, *turn);
  host.saves.reply_when_saved(activation, std::move(turn), empty_reply{});
}

}  // namespace

bool is_finished(const kept_key& stored) {
  return stored.extension().label.empty() || stored.extension().retention_ms > 0;
}

void begin_turn(host_parts& host, key_activation& activation, key_request_ptr request) {
  const auto& context = host.context;
  if (request->as<due_expiry>()) {
    if (!activation.record.has_expired(context.table.clocks.keys_ms)) return;
    host.actors.stop(activation);
    host.saves.change(activation, {});
    return;
  }
  if (request->as<due_reminder>()) {
    auto name = host.reminders.begin(activation);
    if (!name) return host.reminders.withdraw(activation);
    request->kind = due_reminder{*std::move(name)};
  } else if (!context.supports(*request)) {
    return context.effects.reply(*request, context.unsupported_error());
  }
  if (auto answer = serve_without_handler(host, activation, *request))
    return host.saves.reply_when_saved(activation, std::move(request), *std::move(answer));
  if (auto* watch = std::get_if<finish_watch>(&request->kind);
      watch && !watch->until && !is_finished(activation.stored())) {
    watch->until = context.now() + std::min(watch->wait_max, watch_time_max);
    host.wakeups.wake_by(activation, *watch->until);
    return activation.queue.add_watcher(std::move(request));
  }
  if (auto unreadable =
          host.actors.begin_turn(activation, std::move(request), key_locks::visible_record(activation)))
    fail_request(host, activation, std::move(unreadable), handler_reply{});
}

void finish_turn(host_parts& host, key_activation& activation, turn_result result) {
  const auto& turn = *activation.actor.turn();
  if (rolls_back(turn, result.outcome))
    return abort_turn(host, activation, handler_reply{}, result.outcome == handler_outcome::node_lost);
  if (!host.context.table.is_version_3 && (!result.outbox.empty() || result.label_and_retention))
    return abort_turn(host, activation, host.context.unsupported_error());
  if (!host.checks.are_needed(result)) return complete_turn(host, activation, std::move(result), {});
  host.checks.begin(activation, std::move(result));
}

void resume_turn(host_parts& host, key_activation& activation) {
  if (!turn_checks::has_turn(activation)) return;
  const auto [is_waiting, error] = host.checks.advance(activation);
  if (is_waiting) return;
  auto checked = turn_checks::take(activation);
  if (!error) return complete_turn(host, activation, std::move(checked.result), checked.sizes);
  if (error->cause == host_error::code::conflict && activation.actor.turn()->as<outbox_message>())
    return reject_delivery(host, activation, *error);
  abort_turn(host, activation, *error);
}

void show_collection(host_parts& host, key_activation& activation, key_request_ptr request) {
  const auto& stored = key_locks::visible_record(activation);
  auto visible = std::make_shared<visible_collection>();
  if (const auto* header =
          find_collection(stored, collection_kind::items, request->as<collection_lookup>()->name))
    visible->header = *header;
  for (const auto& element : stored.extension().writes)
    if (element.generation == visible->header.generation) visible->writes[element.position] = element;
  host.saves.reply_when_saved(activation, std::move(request), std::move(visible));
}

void abort_turn(host_parts& host, key_activation& activation, const key_reply& cause, bool is_node_lost) {
  fail_request(host, activation, host.actors.end_turn(activation), cause, is_node_lost);
  host.actors.stop(activation);
}

void fail_request(host_parts& host, key_activation& activation, key_request_ptr request,
                  const key_reply& cause, bool is_node_lost) {
  auto& effects = host.context.effects;
  if (request->as<due_reminder>())
    return effects.log_failure(*request, cause, host.reminders.on_failed(activation, is_node_lost));
  if (request->passes_lock()) {
    host.locks.end_hold(activation);
    // The error may become the transaction's outcome, so it must not rest on a stale or unsaved state.
    return host.saves.reply_when_saved(activation, std::move(request), cause);
  }
  if (const auto* error = std::get_if<host_error>(&cause);
      !error || error->cause != host_error::code::conflict)
    effects.log_failure(*request, cause, {});
  if (host.context.settings.is_preemptible)
    return host.saves.reply_when_saved(activation, std::move(request), cause);
  effects.reply(*request, cause);
}

}  // namespace bulwark::consensus::keys
