// SPDX-License-Identifier: BSD-3-Clause
#include "key_residents.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "holders/holder_actor.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr std::size_t loads_max = 4096;  ///< in one exchange
constexpr std::size_t stops_max = 2048;  ///< in one tick
constexpr backoff_options reminder_backoff{.initial = std::chrono::seconds{5},
                                           .max = std::chrono::minutes{10}};
constexpr std::size_t answers_max = 16;
constexpr std::int64_t answers_kept_ms = 86'400'000;

/// Null if it is an ordinary message.
const once::named_call* named_call_in(const visit& one) {
  const auto& content = one.what.content;
  return content.match_elements<once::named_call>() ? &content.get_as<once::named_call>(0) : nullptr;
}

void set_alarm(std::vector<alarm>& all, const alarm& one) {
  std::erase_if(all, [&](const alarm& known) { return known.name == one.name; });
  if (one.due_ms != 0) all.insert(std::ranges::upper_bound(all, one.due_ms, {}, &alarm::due_ms), one);
}

/// The alarm without a name is the host's: then it forgets the answers.
void remember(kept_key& into, given_answer one, std::int64_t now_ms) {
  if (into.answers.size() == answers_max) into.answers.erase(into.answers.begin());
  into.answers.push_back(std::move(one));
  set_alarm(into.alarms, {{}, now_ms + answers_kept_ms});
  while (into.answers.size() > 1 && into.size() > kept_bytes_max) into.answers.erase(into.answers.begin());
}

caf::error in_doubt(const std::string& why) { return caf::make_error(caf::sec::request_receiver_down, why); }

}  // namespace

void visit::answer(caf::message with) const {
  answer_letter(what, is_forwarded ? caf::make_message(key_answer{std::move(with)}) : std::move(with));
}

key_residents::key_residents(service_actor& host, keyed_kind kind, permit_ptr permit,
                             std::shared_ptr<lease_watchdog> watchdog, std::function<void(visit)> turn_away)
    : host_{host},
      kind_{std::move(kind)},
      permit_{std::move(permit)},
      watchdog_{std::move(watchdog)},
      turn_away_{std::move(turn_away)} {}

key_residents::resident* key_residents::find(const std::string& key) {
  auto& its = all_[shard_of(key)];
  const auto found = its.find(key);
  return found == its.end() ? nullptr : &found->second;
}

void key_residents::line_up(resident& one, std::list<resident*>* line) {
  if (line && one.line)
    line->splice(line->end(), *one.line, one.place);
  else if (line)
    one.place = line->insert(line->end(), &one);
  else if (one.line)
    one.line->erase(one.place);
  one.line = line;
  one.since = host_.clock().now();
}

void key_residents::admit(visit one, std::uint64_t token) {
  const auto [place, is_new] = all_[shard_of(one.key)].try_emplace(one.key);
  auto& its = place->second;
  if (is_new) {
    its.key = &place->first;
    its.token = token;
    unloaded_.push_back(&its);
  }
  if (one.is_reminder && std::exchange(its.expects_reminder, true)) return;
  if (!one.is_reminder && its.waiting.size() >= kind_.options.waiting_for_key_max)
    return one.answer(caf::make_message(caf::make_error(service_error::overloaded)));
  its.waiting.push_back(std::move(one));
  advance(its);
}

void key_residents::advance(resident& one) {
  auto& its_shard = all_[shard_of(*one.key)];
  const bool leaves = vacating_[shard_of(*one.key)];
  if (leaves)
    for (auto& waited : std::exchange(one.waiting, {}))
      if (!waited.is_reminder) turn_away_(std::move(waited));
  if (one.is_stuck) {
    for (const auto& waited : std::exchange(one.waiting, {}))
      waited.answer(caf::make_message(caf::make_error(
          service_error::not_handled, std::string{"the actor of this key does not return from a handler"})));
    one.expects_reminder = false;
    return;
  }
  if (!one.kept || one.turn || one.is_stopping) return;
  while (!one.waiting.empty()) {
    if (!permit_->may_act(host_.clock().now())) return line_up(one, &stalled_);
    auto next = std::move(one.waiting.front());
    one.waiting.pop_front();
    if (begin_turn(one, std::move(next))) return;
  }
  if (one.actor) return leaves ? stop(one) : one.line != &idle_ ? line_up(one, &idle_) : void();
  line_up(one, nullptr);
  if (!one.is_unsaved && !one.is_saving) its_shard.erase(its_shard.find(*one.key));
}

bool key_residents::begin_turn(resident& one, visit next) {
  auto& system = host_.home_system();
  if (next.is_reminder) {
    one.expects_reminder = false;
    const auto& alarms = one.kept->alarms;
    if (alarms.empty() || alarms.front().due_ms > time_of_day_ms(system)) return false;
    if (alarms.front().name.empty())
      return save(one, {one.kept->state, {alarms.begin() + 1, alarms.end()}}), false;
    next.what.content = caf::make_message(reminder{alarms.front().name});
  } else if (host_.clock().now() > next.until) {
    next.answer(caf::make_message(caf::make_error(service_error::expired)));
    return false;
  }
  const auto* named = named_call_in(next);
  if (named && repeats(one, next, named->request)) return false;
  if (!one.actor) {
    one.actor =
        kind_.spawn(system, {*one.key, one.token, one.kept->state, permit_, watchdog_, host_.address()});
    one.actor->attach_functor(
        [host = host_.address(), key = *one.key, id = one.actor.id()](const caf::error& reason) {
          if (const auto there = caf::actor_cast<caf::actor>(host))
            caf::anon_send(there, key_ended{key, id, reason});
        });
    ++awake_;
  }
  // The answer goes back to the actor, which alone may look at its state.
  const auto catcher = make_relay(system, [actor = one.actor](letter got) {
    if (got.id.is_response()) caf::anon_send(actor, turn_over{std::move(got.content)});
  });
  const auto id = caf::make_message_id(1);
  if (next.above) next.note = {catcher.address(), id, next.above};
  post_letter(one.actor, {caf::actor_cast<caf::strong_actor_ptr>(catcher), id,
                          named ? named->content : next.what.content});
  one.turn = std::make_unique<visit>(std::move(next));
  line_up(one, &busy_);
  return true;
}

bool key_residents::repeats(resident& one, visit& next, const std::string& request) {
  const auto& known = one.kept->answers;
  const auto found = std::ranges::find(known, request, &given_answer::request);
  if (request.empty() || request.size() > key_bytes_max)
    next.answer(caf::make_message(caf::make_error(
        caf::sec::invalid_argument, std::string{"expected 1 to 255 bytes to name the request"})));
  else if (found != known.end())
    conclude(one, std::move(next), caf::make_message(once::kept_answer{found->answer}), *one.kept);
  else
    return false;
  return true;
}

void key_residents::take(turn_report& report) {
  auto* one = find(report.key);
  if (!one || !one->turn || one->is_stopping) return;
  // An empty error means success.
  const bool has_failed = report.answer.match_elements<caf::error>() && report.answer.get_as<caf::error>(0);
  if (one->turn->is_reminder && has_failed) {
    fail_turn(*one, report.answer.get_as<caf::error>(0));
    return stop(*one);  // As after an exception, the next attempt starts from the saved state.
  }
  kept_key now{std::move(report.state), one->kept->alarms, one->kept->answers};
  if (one->turn->is_reminder) now.alarms.erase(now.alarms.begin());
  for (const auto& set : report.alarms) set_alarm(now.alarms, set);
  if (const auto* named = named_call_in(*one->turn))
    if (auto answer = once::pack_answer(report.answer)) {
      remember(now, {named->request, *answer}, time_of_day_ms(host_.home_system()));
      report.answer = caf::make_message(once::kept_answer{*std::move(answer)});
    }
  if (now.size() > one->kept->size() && (now.size() > kept_bytes_max || is_full_)) {
    auto cause = "it takes " + std::to_string(now.size()) + " bytes; expected at most " +
                 std::to_string(kept_bytes_max);
    if (is_full_) cause = "the keys of " + kind_.name + " take all their room";
    // The outcome is "refused". "Not done" would invite automatic retries of a handler that has already run.
    fail_turn(*one, caf::make_error(caf::sec::invalid_argument, "its state was not saved: " + cause));
    return stop(*one);
  }
  if (report.answer.match_elements<caf::error>() && now != *one->kept)
    report.answer = caf::make_message(bulwark::detail::after_a_change(report.answer.get_as<caf::error>(0)));
  if (auto& delays = reminder_delays_[shard_of(report.key)]; !delays.empty()) {
    if (one->turn->is_reminder) delays.erase({report.key, one->kept->alarms.front().name});
    for (const auto& replaced : report.alarms) delays.erase({report.key, replaced.name});
  }
  const auto turn = std::move(one->turn);
  conclude(*one, std::move(*turn), std::move(report.answer), std::move(now));
  advance(*one);
}

void key_residents::conclude(resident& one, visit over, caf::message answer, kept_key now) {
  const bool is_safe = !one.is_unsaved && !one.is_saving && permit_->may_act(host_.clock().now());
  if (is_safe && now == *one.kept) return over.answer(std::move(answer));
  one.held.push_back({std::move(over), std::move(answer)});
  save(one, std::move(now));
}

void key_residents::save(resident& one, kept_key now) {
  one.kept = std::move(now);
  if (!std::exchange(one.is_unsaved, true)) unsaved_.push_back(&one);
}

void key_residents::fail_turn(resident& one, caf::error why) {
  const auto turn = std::move(one.turn);
  if (!turn) return;
  if (turn->is_reminder) return retry_reminder(one, why);
  // Without the key: that is a user's, and there may be a million.
  complain("keyed " + kind_.name,
           "an actor of the keyed service " + kind_.name + " failed: " + error_sentence(why));
  turn->answer(caf::make_message(std::move(why)));
}

void key_residents::retry_reminder(resident& activation, const caf::error& cause) {
  const auto& key = *activation.key;
  auto stored = *activation.kept;
  const auto name = stored.alarms.front().name;
  auto& delays = reminder_delays_[shard_of(key)].try_emplace({key, name}, reminder_backoff).first->second;
  random_stream jitter{std::hash<std::string>{}(key) + delays.attempts()};
  const auto delay_ms = whole_ms(delays.next(jitter.next01()));
  complain("reminder of " + kind_.name, "the reminder \"" + name + "\" of the keyed service " + kind_.name +
                                            " failed and is retried in " + std::to_string(delay_ms) +
                                            " ms: " + error_sentence(cause));
  set_alarm(stored.alarms, {name, time_of_day_ms(host_.home_system()) + delay_ms});
  save(activation, std::move(stored));
}

void key_residents::stop(resident& one) {
  line_up(one, &stopping_);
  one.is_stopping = true;
  --awake_;
  kill_now(one.actor);
}

void key_residents::take(const key_ended& end) {
  auto* one = find(end.key);
  if (!one || !one->actor || one->actor.id() != end.actor) return;
  if (one->turn) fail_turn(*one, in_doubt("the actor of the key ended: " + error_text(end.reason)));
  if (!std::exchange(one->is_stopping, false)) --awake_;
  if (std::exchange(one->is_stuck, false)) --stuck_[shard_of(end.key)];
  one->actor = nullptr;
  advance(*one);
}

void key_residents::tick() {
  const auto now = host_.clock().now();
  while (!busy_.empty() && now - busy_.front()->since >= kind_.options.turn_limit) {
    fail_turn(*busy_.front(), caf::make_error(service_error::hung));
    stop(*busy_.front());
  }
  while (!stopping_.empty() && now - stopping_.front()->since >= kind_.options.turn_limit) {
    auto& one = *stopping_.front();
    line_up(one, nullptr);
    one.is_stuck = true;
    ++stuck_[shard_of(*one.key)];
    reopen(shard_of(*one.key));
    advance(one);
  }
  for (auto left = stops_max; !idle_.empty(); left -= left > 0 ? 1 : 0) {
    const bool is_tired = left > 0 && now - idle_.front()->since >= kind_.options.idle;
    if (!is_tired && awake_ <= kind_.options.awake_max) break;
    stop(*idle_.front());
  }
}

void key_residents::vacate(std::uint32_t shard) {
  if (stuck_[shard] > 0 || std::exchange(vacating_[shard], true)) return;
  reminder_delays_[shard].clear();
  for (auto next = all_[shard].begin(); next != all_[shard].end();) advance(next++->second);
}

void key_residents::fill(exchange& what) {
  for (std::size_t bytes = 0; !unsaved_.empty() && bytes < batch_bytes_max; unsaved_.pop_front()) {
    auto& one = *saving_.emplace_back(unsaved_.front());
    one.is_unsaved = false;
    one.is_saving = true;
    what.saves.push_back({*one.key, *one.kept});
    bytes += one.key->size() + one.kept->size();
    for (auto& held : std::exchange(one.held, {})) answers_.push_back(std::move(held));
  }
  for (std::size_t at = 0; at < std::min(unloaded_.size(), loads_max); ++at)
    what.loads.push_back(*unloaded_[at]->key);
}

void key_residents::settle(view& seen) {
  is_full_ = seen.is_full;
  for (auto& one : std::exchange(answers_, {})) one.to.answer(std::move(one.answer));
  for (auto* one : std::exchange(saving_, {})) {
    one->is_saving = false;
    advance(*one);
  }
  for (auto& kept : seen.loaded) {
    auto& one = *unloaded_.front();
    unloaded_.pop_front();
    one.kept = std::move(kept);
    advance(one);
  }
  for (auto left = stalled_.size(); left > 0 && !stalled_.empty(); --left) advance(*stalled_.front());
}

void key_residents::abandon() {
  const auto lost = caf::make_message(in_doubt("the host of the key has ended"));
  for (const auto& one : std::exchange(answers_, {})) one.to.answer(lost);
  for (auto& shard : all_)
    for (const auto& [key, one] : shard) {
      if (one.actor) kill_now(one.actor);
      if (one.turn) one.turn->answer(lost);
      for (const auto& held : one.held) held.to.answer(lost);
      for (const auto& waited : one.waiting) waited.refuse(caf::make_error(service_error::not_handled));
    }
}

}  // namespace bulwark::consensus::keys
