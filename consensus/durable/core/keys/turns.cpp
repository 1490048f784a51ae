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
  host.reminders.forget_key(activation);
  host.actors.stop(activation);
  return host.saves.change(activation, std::move(stored));
}

std::optional<key_reply> serve_without_handler(host_parts& host, key_activation& activation,
                                               const key_request& request) {
  if (request.lookup) return host.records.known_reply(activation, request);
  if (auto answer = host.offers.run(activation, request)) return answer;
  if (request.as<lock_operation>()) return host.locks.run(activation, request);
  if (request.as<key_scan::erase_key>()) return key_reply{erase_key(host, activation)};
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
    if (const auto problem = check_key_size(host.context, activation, after); !problem.empty())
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
  if (problem.empty()) problem = check_key_size(host.context, activation, after);
  if (!problem.empty()) return refuse_changes(host, activation, problem);

  auto turn = host.actors.end_turn(activation);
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
  auto after = record_after(activation, result);
  if (turn.passes_lock()) return finish_transaction_call(host, activation, std::move(after));
  commit_turn(host, activation, std::move(after), std::move(result));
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
  effects.log_failure(*request, cause, {});
  if (host.context.settings.is_preemptible)
    return host.saves.reply_when_saved(activation, std::move(request), cause);
  effects.reply(*request, cause);
}

}  // namespace bulwark::consensus::keys
