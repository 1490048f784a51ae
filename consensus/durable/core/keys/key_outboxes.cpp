// SPDX-License-Identifier: BSD-3-Clause
#include "key_outboxes.hpp"

#include <algorithm>

#include "bulwark/consensus/core/workflow_record.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

const std::vector<outgoing>& outbox_of(const key_activation& activation) {
  return activation.stored().extension().outbox;
}

const outgoing* find_entry(const key_activation& activation, outbox_position position) {
  const auto found = std::ranges::find(outbox_of(activation), position, &outgoing::position);
  return found == outbox_of(activation).end() ? nullptr : &*found;
}

template <class Predicate>
kept_key without_entries(kept_key stored, const Predicate& matches) {
  stored.change_extension([&](key_extension& extension) { std::erase_if(extension.outbox, matches); });
  return stored;
}

/// All saved messages for a topic go together, unless one of them may have caused a crash.
std::vector<outgoing> batch_of(const key_activation& activation, outgoing first, std::uint8_t crashes) {
  std::vector<outgoing> batch;
  if (first.kind != outgoing_kind::publication || crashes > 0) {
    batch.push_back(std::move(first));
    return batch;
  }
  for (const auto& queued : outbox_of(activation))
    if (queued.position <= activation.record.saved_through() && queued.has_receiver_of(first))
      batch.push_back(queued);
  return batch;
}

/// Transactions and workflows depend on these entries.
bool is_internal_entry(const std::string& sender_service, const outgoing& entry) {
  return entry.kind == outgoing_kind::commit || entry.kind == outgoing_kind::idempotent_message ||
         sender_service == workflows::instance_service;
}

}  // namespace

void key_outboxes::attend(key_activation& activation, bool is_moving) {
  constexpr duration lease_check_period = std::chrono::milliseconds{250};
  if (const auto& state = activation.outbox.state_)
    for (const auto& [entry, failure] : std::exchange(state->ended, {}))
      on_transmitted(activation, entry, failure);
  if (outbox_of(activation).empty()) return;
  // Another host may have sent the outbox so long ago that the receivers have forgotten its messages.
  if (!context_.has_lease()) return wakeups_.wake_by(activation, context_.now() + lease_check_period);
  if (is_moving) return withdraw_attempts(activation);
  auto& sender = state_of(activation).sender;
  for (auto& entry :
       sender.take_due(outbox_of(activation), activation.record.saved_through(), context_.now()))
    attempt(activation, std::move(entry));
  wakeups_.wake_by(activation, sender.next_retry());
}

void key_outboxes::attempt(key_activation& activation, outgoing entry) {
  auto& sender = state_of(activation).sender;
  if (entry.kind != outgoing_kind::commit && context_.effects.is_work_paused())
    return sender.postpone(entry, context_.now() + std::chrono::seconds{1});
  auto& crashes = state_of(activation).crashes;
  outbox_crashes::verdict verdict{.may_send = true};
  if (context_.table.is_version_6) {
    verdict = crashes.before_attempt(entry, {context_.now(), context_.effects.time_of_day_ms(),
                                             activation.record.saved_through(), saves_.next_serial()});
    store_crashes(activation, entry);
  }
  if (!verdict.may_send) return sender.postpone(entry, verdict.ask_again_at);
  const bool is_suspect = crash_policy::is_suspect(verdict.crashes);
  if (is_suspect)
    context_.effects.log_suspect("a " + entry.type + " from an outbox of the keyed service " +
                                 context_.settings.service + " was being delivered in " +
                                 std::to_string(verdict.crashes) +
                                 " node failures, and is now a suspect; see `outbox`");
  context_.effects.transmit(activation.key(), batch_of(activation, std::move(entry), verdict.crashes),
                            is_suspect);
}

void key_outboxes::withdraw_attempts(key_activation& activation) {
  auto stored = activation.stored();
  for (auto& entry : stored.extensions.front().outbox) state_of(activation).crashes.withdraw(entry);
  saves_.change(activation, std::move(stored));
}

void key_outboxes::store_crashes(key_activation& activation, const outgoing& entry) {
  if (*find_entry(activation, entry.position) == entry) return;
  auto stored = activation.stored();
  *std::ranges::find(stored.extensions.front().outbox, entry.position, &outgoing::position) = entry;
  saves_.change(activation, std::move(stored));
}

std::uint32_t key_outboxes::on_transmitted(key_activation& activation, const outgoing& entry,
                                           std::optional<attempt_failure> failure) {
  if (activation.offer.is_open() || !activation.record.is_loaded()) {
    state_of(activation).ended.emplace_back(entry, failure);
    return 0;
  }
  if (failure) return on_failed(activation, entry, *failure);
  on_confirmed(activation, entry);
  return 0;
}

void key_outboxes::on_confirmed(key_activation& activation, const outgoing& entry) {
  if (!find_entry(activation, entry.position)) return;
  state_of(activation).sender.on_confirmed(entry);
  state_of(activation).crashes.forget(entry);
  auto stored = without_entries(activation.stored(), [&](const outgoing& queued) {
    return queued.has_receiver_of(entry) && queued.position <= entry.position;
  });
  // If this save is lost, the next host repeats the commit, which then has no effect and runs no handler.
  if (entry.kind == outgoing_kind::commit) return saves_.change_lazily(activation, std::move(stored));
  saves_.change(activation, std::move(stored));
}

std::uint32_t key_outboxes::on_failed(key_activation& activation, const outgoing& entry,
                                      attempt_failure failure) {
  const auto* found = find_entry(activation, entry.position);
  if (!found) return 0;
  if (context_.table.is_version_6) {
    auto counted = *found;
    state_of(activation).crashes.after_failure(counted, failure, context_.now());
    store_crashes(activation, counted);
  }
  return state_of(activation).sender.on_failed(entry, context_.now());
}

std::uint64_t key_outboxes::steer(key_activation& activation, const dead_letters::steer_outbox& command) {
  using dead_letters::outbox_action;
  const auto* found = find_entry(activation, command.position);
  if (!found) return 0;
  auto chosen = *found;
  const auto has_same_receiver = [&](const outgoing& queued) { return queued.has_receiver_of(chosen); };
  if (std::any_of(outbox_of(activation).data(), found, has_same_receiver)) return 0;
  const auto is_discarded = [&](const outgoing& queued) {
    return has_same_receiver(queued) && !is_internal_entry(context_.settings.service, queued) &&
           (command.action == outbox_action::discard_all || queued.position == command.position);
  };
  std::uint64_t changed = 1;
  if (command.action == outbox_action::retry) {
    chosen.crashes = 0;
    chosen.dead_since_ms = 0;
    store_crashes(activation, chosen);
  } else if (is_discarded(chosen)) {
    changed = static_cast<std::uint64_t>(std::ranges::count_if(outbox_of(activation), is_discarded));
    saves_.change(activation, without_entries(activation.stored(), is_discarded));
  } else {
    return 0;
  }
  state_of(activation).sender.on_confirmed(chosen);
  state_of(activation).crashes.forget(chosen);
  // Nothing else would start the attempt if the entry has only lost its backoff.
  wakeups_.wake_by(activation, context_.now());
  return changed;
}

std::size_t key_outboxes::bytes_stuck_elsewhere(const key_activation& activation, const kept_key& after) {
  const auto& state = activation.outbox.state_;
  return state ? state->sender.bytes_stuck_elsewhere(outbox_of(activation), after.extension().outbox) : 0;
}

outbox_slot::state& key_outboxes::state_of(key_activation& activation) {
  auto& state = activation.outbox.state_;
  if (!state) state = std::make_unique<outbox_slot::state>();
  return *state;
}

}  // namespace bulwark::consensus::keys
