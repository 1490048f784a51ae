// SPDX-License-Identifier: BSD-3-Clause
// Begins and ends the turns of keyed actors.

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "key_activations.hpp"
#include "lease/lease_holder.hpp"
#include "suspects.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration schema_problem_shown = std::chrono::minutes{5};
constexpr backoff_options reminder_backoff{.initial = std::chrono::seconds{5},
                                           .max = std::chrono::minutes{10}};
/// Messages for receivers that fail get this much extra room, so that the key can still reach the others.
constexpr std::size_t stuck_outbox_bytes_max = 3 * kept_bytes_max;
constexpr std::size_t answers_max = 16;
constexpr std::int64_t answers_kept_ms = 86'400'000;

void set_alarm(std::vector<alarm>& alarms, const alarm& changed) {
  std::erase_if(alarms, [&](const alarm& known) { return known.name == changed.name; });
  if (changed.due_ms != 0)
    alarms.insert(std::ranges::upper_bound(alarms, changed.due_ms, {}, &alarm::due_ms), changed);
}

/// Stores a reply as version 1 of the table does. The reminder without a name belongs to the host, which
/// deletes the stored replies when it fires.
void remember(kept_key& stored, given_answer reply, std::int64_t now_ms) {
  if (stored.answers.size() == answers_max) stored.answers.erase(stored.answers.begin());
  stored.answers.push_back(std::move(reply));
  set_alarm(stored.alarms, {{}, now_ms + answers_kept_ms});
  while (stored.answers.size() > 1 && stored.size() > kept_bytes_max)
    stored.answers.erase(stored.answers.begin());
}

std::uint64_t message_type_of(const once::named_call& call) {
  return stable_hash_of(message_type_names(call.content)) | 1;
}

void require_size(const char* subject, std::size_t bytes, std::size_t limit = kept_bytes_max) {
  if (bytes > limit)
    throw std::length_error{subject + (" takes " + std::to_string(bytes)) + " bytes; expected at most " +
                            std::to_string(limit)};
}

/// An ordinary request keeps its changes if its handler returns an error. An empty error means success.
caf::error error_that_rolls_back(const pending_request& turn, const caf::message& answer) {
  if (!answer.match_elements<caf::error>()) return {};
  const auto& error = answer.get_as<caf::error>(0);
  if (turn.is_reminder || turn.passes_lock()) return error;
  // A later release may have the handler that is missing now.
  const bool may_succeed_later =
      outcome_of(error) != request_outcome::refused || error == caf::sec::unexpected_message;
  if (turn.as<key_control::delivery>() && may_succeed_later) return error;
  return {};
}

}  // namespace

bool key_activations::prepare_reminder(key_activation& activation, pending_request& next) {
  activation.expects_reminder = false;
  // After a crash the table blames the key's first reminder, so it must know that the one before has ended.
  if (activation.reminder_saved_by > exchanges_settled_) return false;
  const auto& alarms = activation.kept->alarms;
  if (alarms.empty() || alarms.front().due_ms > time_of_day_ms(host_.home_system())) return false;
  const auto& due = alarms.front();
  if (due.name.empty()) {
    save(activation, {activation.kept->state,
                      {alarms.begin() + 1, alarms.end()},
                      {},
                      activation.kept->default_version,
                      activation.kept->extensions});
    return false;
  }
  if (is_version_2_ && crash_policy::is_suspect(due.crashes)) {
    if (*activation.key != isolated_key_) return false;
    const auto text = "the reminder \"" + due.name + "\" of the key \"" + isolated_key_ +
                      "\" of the keyed service " + kind_.name + " was running in " +
                      std::to_string(due.crashes) + " node failures, and now runs as the only suspect";
    complain(text, text);
  }
  next.envelope.content = caf::make_message(reminder{due.name});
  return true;
}

bool key_activations::answer_directly(key_activation& activation, pending_request& next) {
  auto& system = host_.home_system();
  if (host_.clock().now() > next.start_by) {
    next.fail(caf::make_error(service_error::expired));
    return true;
  }
  if (auto unsupported = check_support(next)) {
    next.fail(std::move(unsupported));
    return true;
  }
  if (next.as<key_control::lock_request>()) return run_lock_step(activation, next);
  if (next.as<key_control::delivery>()) return answer_known_delivery(activation, next);
  if (next.as<key_control::when_finished>()) return begin_watch(activation, next);
  if (next.as<dead_letters::steer_outbox>()) {
    steer_outbox(activation, std::move(next));
    return true;
  }
  if (next.as<key_scan::erase_key>()) {
    erase_key(activation, std::move(next));
    return true;
  }
  if (next.envelope.content.match_elements<key_control::revive_reminder>()) {
    auto stored = *activation.kept;
    set_alarm(stored.alarms,
              {next.envelope.content.get_as<key_control::revive_reminder>(0).name, time_of_day_ms(system)});
    reply_when_saved(activation, std::move(next), {}, std::move(stored));
    return true;
  }
  const auto* named = next.named_call();
  if (!named) return false;
  const auto& record = *next.request->record;
  const auto& old_answers = activation.kept->answers;
  const auto old = std::ranges::find(old_answers, named->request, &given_answer::request);
  caf::message answer;
  if (old != old_answers.end())
    answer = replay_answer(system, old->answer);
  else if (record.message_type == 0 && !are_requests_full_)
    return false;
  else if (record.message_type == 0)
    answer = caf::make_message(
        caf::make_error(service_error::overloaded,
                        "the keyed service " + kind_.name + " has no room for more idempotency keys"));
  else if (record.message_type == message_type_of(*named))
    answer = replay_answer(system, record.answer);
  else
    answer = caf::make_message(caf::make_error(
        caf::sec::invalid_argument, "this idempotency key was already used for a message type other than " +
                                        message_type_names(named->content)));
  reply_when_saved(activation, std::move(next), std::move(answer), *activation.kept);
  return true;
}

void key_activations::erase_key(key_activation& activation, pending_request request) {
  auto stored = *activation.kept;
  std::erase_if(stored.alarms, [](const alarm& pending) { return !pending.name.empty(); });
  stored.state = versions_.keeps_old_default() ? kind_.default_state() : packed{};
  stored.default_version = 0;
  auto has_changed = caf::make_message(stored != *activation.kept);
  if (activation.actor) stop(activation);
  reply_when_saved(activation, std::move(request), std::move(has_changed), std::move(stored));
}

void key_activations::start_actor(key_activation& activation) {
  const auto& key = *activation.key;
  auto state = versions_.for_actor(current_record(activation));
  activation.actor = kind_.spawn(
      host_.home_system(), {key, activation.token, std::move(state), permit_, watchdog_, host_.address()});
  activation.actor->attach_functor(
      [host = host_.address(), key, id = activation.actor.id()](const caf::error& reason) {
        if (const auto alive = caf::actor_cast<caf::actor>(host))
          caf::anon_send(alive, key_ended{key, id, reason});
      });
  ++active_actors_;
}

caf::message key_activations::content_for_handler(const pending_request& request) const {
  if (const auto* named = request.named_call()) return named->content;
  if (const auto* step = request.as<key_control::lock_request>()) return step->content;
  if (const auto* watch = request.as<key_control::when_finished>()) return watch->content;
  if (const auto* delivered = request.as<key_control::delivery>())
    return load_message(host_.home_system(), {delivered->type, delivered->value});
  return request.envelope.content;
}

void key_activations::begin_turn(key_activation& activation, pending_request next) {
  if (next.is_reminder && !prepare_reminder(activation, next)) return;
  if (!next.is_reminder && answer_directly(activation, next)) return;
  activation.turn = std::make_unique<pending_request>(std::move(next));
  caf::message content;
  try {
    content = content_for_handler(*activation.turn);
    if (!activation.actor) start_actor(activation);
  } catch (const schema_error& problem) {
    return fail_turn(activation, note_schema_problem(problem));
  }
  // The reply goes back to the actor, because only the actor may read its state.
  const auto reply_relay = make_relay(host_.home_system(), [actor = activation.actor](letter reply) {
    if (reply.id.is_response()) caf::anon_send(actor, turn_over{std::move(reply.content)});
  });
  auto& turn = *activation.turn;
  const auto id = caf::make_message_id(1);
  auto context =
      std::make_shared<request_context>(request_context{instant::max(), host_.address(), turn.above});
  if (turn.above) context->deadline = turn.above->deadline;
  context->trace = turn.timeline.trace;
  turn.timeline.enter("handle");
  context->keyed_turn =
      std::make_shared<const key_control::turn_id>(key_control::turn_id{kind_.name, turn.key, turn.number});
  turn.registration = {reply_relay.address(), id, std::move(context)};
  post_letter(activation.actor,
              {caf::actor_cast<caf::strong_actor_ptr>(reply_relay), id, std::move(content)});
  move_to_queue(activation, &busy_);
}

void key_activations::take(turn_report& report) {
  auto* activation = find(report.key);
  if (!activation || !activation->turn || activation->is_stopping) return;
  auto failure = error_that_rolls_back(*activation->turn, report.answer);
  if (!failure) failure = check_outbox(report);
  try {
    if (!failure && activation->turn->passes_lock()) {
      finish_transaction_call(*activation, report);
    } else if (!failure) {
      commit_turn(*activation, report);
    }
  } catch (const schema_error& problem) {
    failure = note_schema_problem(problem);
  } catch (const std::length_error& problem) {
    // The outcome is "refused". "Not done" would invite automatic retries of a handler that has already run.
    failure = caf::make_error(caf::sec::invalid_argument,
                              std::string{"the key's state was not saved: "} + problem.what());
  }
  if (!failure) return advance(*activation);
  fail_turn(*activation, std::move(failure));
  stop(*activation);  // As after an exception, the next turn starts from the saved state.
}

kept_key key_activations::state_after(const key_activation& activation, turn_report& report) const {
  auto stored = current_record(activation);
  if (activation.turn->is_reminder) stored.alarms.erase(stored.alarms.begin());
  if (report.is_erased)
    std::erase_if(stored.alarms, [](const alarm& pending) { return !pending.name.empty(); });
  if (report.is_erased && !versions_.keeps_old_default()) {
    stored.state = std::move(report.state);
    stored.default_version = 0;
  } else {
    versions_.store(std::move(report.state), stored);
  }
  for (const auto& changed : report.alarms) set_alarm(stored.alarms, changed);
  if (report.outbox.empty() && !report.label_and_retention) return stored;
  stored.change_extension([&](key_extension& extension) {
    std::ranges::move(report.outbox, std::back_inserter(extension.outbox));
    if (report.label_and_retention)
      std::tie(extension.label, extension.retention_ms) = *report.label_and_retention;
  });
  return stored;
}

void key_activations::require_room(const key_activation& activation, std::size_t bytes,
                                   const kept_key& after) const {
  if (bytes <= activation.kept->size()) return;
  // A delivery frees space at its sender. Without a reserve, two full keys could wait for each other forever.
  const bool is_delivery = activation.turn->as<key_control::delivery>() != nullptr;
  auto limit = kind_.key_bytes_max + (is_delivery ? kept_bytes_max : 0);
  const auto& outbox = activation.kept->extension().outbox;
  if (bytes > limit && activation.duties)
    limit += std::min(stuck_outbox_bytes_max,
                      activation.duties->sender.bytes_stuck_elsewhere(outbox, after.extension().outbox));
  require_size(outbox.empty() ? "it" : "with its undelivered outbox, it", bytes, limit);
  if (is_delivery && status_.usage.key_bytes / 2 < kind_.options.bytes_max) return;
  // A key with a label is a workflow, which must be able to finish so that its space is freed.
  if (!activation.kept->extension().label.empty()) return;
  if (is_full_) {
    // The keys of bulwark's own services cannot be deleted.
    const char* remedy =
        kind_.name.starts_with("bulwark.") ? "wait until older entries expire" : "delete keys";
    throw std::length_error{"the keyed service " + kind_.name + " is full; " + remedy + ", or raise " +
                            kind_.size_option};
  }
  const bool must_finish = kind_.continues_work && kind_.continues_work(activation.turn->envelope.content);
  if (!must_finish && is_memory_short()) throw std::length_error{std::string{memory_shortage_text}};
}

void key_activations::commit_turn(key_activation& activation, turn_report& report) {
  auto& system = host_.home_system();
  auto stored = state_after(activation, report);
  const bool has_changed = stored != *activation.kept;
  if (has_changed && report.answer.match_elements<caf::error>())
    report.answer = caf::make_message(bulwark::detail::after_a_change(report.answer.get_as<caf::error>(0)));
  const auto* named = activation.turn->named_call();
  std::optional<packed> remembered;
  if (named) remembered = once::pack_answer(report.answer);
  if (remembered) {
    report.answer = caf::make_message(once::kept_answer{*remembered});
    if (!is_version_2_) remember(stored, {named->request, *remembered}, time_of_day_ms(system));
  } else if (named && has_changed) {
    remembered = pack_other_answer(system, report.answer);
  }
  if (remembered) require_size("the reply to an idempotent request", remembered->size());
  require_room(activation, stored.size(), stored);
  number_outbox(activation, stored);

  const auto turn = std::move(activation.turn);
  if (auto& delays = reminder_delays_[shard_of(report.key)]; !delays.empty()) {
    if (turn->is_reminder) delays.erase({report.key, activation.kept->alarms.front().name});
    for (const auto& replaced : report.alarms) delays.erase({report.key, replaced.name});
  }
  if (turn->is_reminder) activation.reminder_saved_by = not_sent_yet;
  if (remembered) {
    activation.handled_bytes += report.key.size() + named->request.size() + remembered->size();
    turn->request->record = {message_type_of(*named), *std::move(remembered)};
    activation.handled.push_back({report.key, named->request, *turn->request->record});
  }
  if (turn->as<key_control::delivery>()) add_receipt(activation, *turn, report.answer);
  if (turn->is_reminder || !activation.handled.empty()) save(activation, stored);
  reply_when_saved(activation, std::move(*turn), std::move(report.answer), std::move(stored));
}

caf::error key_activations::note_schema_problem(const schema_error& problem) {
  status_.schema_problem = problem.what();
  schema_problem_until_ = host_.clock().now() + schema_problem_shown;
  return caf::make_error(caf::sec::unexpected_message, status_.schema_problem);
}

void key_activations::fail_turn(key_activation& activation, caf::error cause) {
  const auto turn = std::move(activation.turn);
  if (!turn) return;
  if (turn->is_reminder) return retry_reminder(activation, cause);
  if (turn->passes_lock()) {
    activation.duties->lock.release();
    static_cast<void>(activation.duties->lock.take_rollback());  // The actor of a failed turn is gone anyway.
    return turn->fail(std::move(cause));
  }
  // The key is not logged, because it is user data and there may be millions of keys.
  complain("keyed " + kind_.name,
           "an actor of the keyed service " + kind_.name + " failed: " + error_sentence(cause));
  turn->answer(caf::make_message(std::move(cause)));
}

void key_activations::retry_reminder(key_activation& activation, const caf::error& cause) {
  const auto& key = *activation.key;
  auto stored = *activation.kept;
  const auto name = stored.alarms.front().name;
  auto& delays = reminder_delays_[shard_of(key)].try_emplace({key, name}, reminder_backoff).first->second;
  random_stream jitter{std::hash<std::string>{}(key) + delays.attempts()};
  const auto delay_ms = whole_ms(delays.next(jitter.next01()));
  complain("reminder of " + kind_.name, "the reminder \"" + name + "\" of the keyed service " + kind_.name +
                                            " failed and is retried in " + std::to_string(delay_ms) +
                                            " ms: " + error_sentence(cause));
  // The handler may have asked an actor that crashes another node.
  const auto crashes =
      static_cast<std::uint8_t>(is_version_6_ && is_node_loss(cause) ? stored.alarms.front().crashes + 1 : 0);
  const auto now_ms = time_of_day_ms(host_.home_system());
  const bool is_dead = crashes >= crash_policy::dead_letter_after;
  if (is_dead) {
    activation.dead_reminders.push_back({key, name, now_ms});
    reminder_delays_[shard_of(key)].erase({key, name});
  }
  set_alarm(stored.alarms, {name, is_dead ? 0 : now_ms + delay_ms, crashes});
  activation.reminder_saved_by = not_sent_yet;
  save(activation, std::move(stored));
}

}  // namespace bulwark::consensus::keys
