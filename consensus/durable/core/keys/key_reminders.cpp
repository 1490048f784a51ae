// SPDX-License-Identifier: BSD-3-Clause
#include "key_reminders.hpp"

#include <algorithm>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

void set_alarm(kept_key& stored, const alarm& changed) {
  auto& alarms = stored.alarms;
  std::erase_if(alarms, [&](const alarm& known) { return known.name == changed.name; });
  if (changed.due_ms != 0)
    alarms.insert(std::ranges::upper_bound(alarms, changed.due_ms, {}, &alarm::due_ms), changed);
}

void erase_alarms(kept_key& stored) {
  std::erase_if(stored.alarms, [](const alarm& pending) { return !pending.name.empty(); });
}

void key_reminders::on_loaded(key_activation& activation) {
  if (!activation.stored().is_reminding) return;
  auto stored = activation.stored();
  stored.is_reminding = false;
  ++stored.alarms.at(0).crashes;
  auto reminder = stored.alarms.front();
  const auto now_ms = context_.effects.time_of_day_ms();
  if (reminder.crashes >= crash_policy::dead_letter_after) {
    saves_.add(activation, dead_reminder{activation.key(), reminder.name, now_ms});
    set_alarm(stored, {reminder.name, 0});
  } else if (crash_policy::is_suspect(reminder.crashes)) {
    reminder.due_ms = now_ms + crash_policy::delay_ms(reminder.crashes);
    set_alarm(stored, reminder);
  }
  saves_.change(activation, std::move(stored));
}

bool key_reminders::may_run(const key_activation& activation) const {
  const auto& alarms = activation.stored().alarms;
  if (alarms.empty() || alarms.front().due_ms > context_.effects.time_of_day_ms()) return false;
  return !context_.table.is_version_2 || !crash_policy::is_suspect(alarms.front().crashes) ||
         activation.key() == context_.table.isolated_key;
}

bool key_reminders::announce(key_activation& activation) {
  if (!context_.table.has_rows() || !may_run(activation)) return true;
  if (!activation.stored().is_reminding) {
    auto stored = activation.stored();
    stored.is_reminding = true;
    saves_.change(activation, std::move(stored));
    save_outcome(activation);
  }
  return activation.reminder.outcome_serial_ <= activation.record.saved_through().serial;
}

void key_reminders::withdraw(key_activation& activation) {
  if (!activation.stored().is_reminding || activation.actor.turn() || activation.queue.has_reminder()) return;
  auto stored = activation.stored();
  stored.is_reminding = false;
  saves_.change(activation, std::move(stored));
}

void key_reminders::choose_suspect(view& reply, bool may_isolate) const {
  reply.has_suspects = !suspects_.empty();
  if (!may_isolate || suspects_.empty()) return;
  const auto& current = context_.table.isolated_key;
  reply.isolated_key = std::ranges::contains(suspects_, current) ? current : suspects_.front();
}

std::optional<std::string> key_reminders::begin(key_activation& activation) {
  if (activation.reminder.outcome_serial_ > activation.record.saved_through().serial) return std::nullopt;
  if (!may_run(activation) || (context_.table.has_rows() && !activation.stored().is_reminding))
    return std::nullopt;
  const auto& due = activation.stored().alarms.front();
  if (due.name.empty()) {  // The replies that version 1 stores in the key have expired.
    auto stored = activation.stored();
    stored.answers.clear();
    stored.alarms.erase(stored.alarms.begin());
    saves_.change(activation, std::move(stored));
    return std::nullopt;
  }
  if (context_.table.is_version_2 && crash_policy::is_suspect(due.crashes)) {
    context_.effects.log_suspect("the reminder \"" + due.name + "\" of the key \"" + activation.key() +
                                 "\" of the keyed service " + context_.settings.service + " was running in " +
                                 std::to_string(due.crashes) +
                                 " node failures, and now runs as the only suspect");
  }
  return due.name;
}

void key_reminders::on_turn_committed(key_activation& activation, const key_request& turn,
                                      const turn_result& result) {
  if (result.is_erased) forget_key(activation);
  for (const auto& replaced : result.alarms) forget(activation, replaced.name);
  if (const auto* reminder = turn.as<due_reminder>()) {
    forget(activation, reminder->name);
    save_outcome(activation);
  }
}

duration key_reminders::on_failed(key_activation& activation, bool is_node_lost) {
  constexpr backoff_options reminder_backoff{.initial = std::chrono::seconds{5},
                                             .max = std::chrono::minutes{10}};
  auto stored = activation.stored();
  stored.is_reminding = false;
  auto reminder = stored.alarms.front();
  auto& delays =
      delays_[activation.shard][activation.key()].try_emplace(reminder.name, reminder_backoff).first->second;
  random_stream jitter{std::hash<std::string>{}(activation.key()) + delays.attempts()};
  const auto delay = std::chrono::ceil<std::chrono::milliseconds>(delays.next(jitter.next01()));
  reminder.due_ms = context_.effects.time_of_day_ms() + delay.count();
  // The handler may have asked an actor that crashes another node.
  reminder.crashes = context_.table.is_version_6 && is_node_lost ? reminder.crashes + 1 : 0;
  if (reminder.crashes >= crash_policy::dead_letter_after) {
    saves_.add(activation, dead_reminder{activation.key(), reminder.name, context_.effects.time_of_day_ms()});
    forget(activation, reminder.name);
    reminder.due_ms = 0;
  }
  set_alarm(stored, reminder);
  saves_.change(activation, std::move(stored));
  save_outcome(activation);
  return delay;
}

void key_reminders::revive(key_activation& activation, const std::string& name) {
  auto stored = activation.stored();
  set_alarm(stored, {name, context_.effects.time_of_day_ms()});
  saves_.change(activation, std::move(stored));
}

void key_reminders::forget_key(const key_activation& activation) {
  delays_[activation.shard].erase(activation.key());
}

void key_reminders::save_outcome(key_activation& activation) {
  activation.reminder.outcome_serial_ = saves_.next_serial();
  saves_.enqueue(activation);
}

void key_reminders::forget(const key_activation& activation, const std::string& name) {
  auto& keys = delays_[activation.shard];
  const auto found = keys.find(activation.key());
  if (found == keys.end()) return;
  found->second.erase(name);
  if (found->second.empty()) keys.erase(found);
}

}  // namespace bulwark::consensus::keys
