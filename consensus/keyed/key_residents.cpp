// SPDX-License-Identifier: BSD-3-Clause
#include "key_residents.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "holders/holder_actor.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr std::size_t loads_max = 4096;  ///< in one exchange
constexpr std::size_t stops_max = 2048;  ///< in one tick
/// A key is saved in one exchange with its answers, so it pauses when it has this much of them.
constexpr std::size_t unsaved_answer_bytes_max = 1u << 20;
constexpr duration status_period = std::chrono::seconds{1};
constexpr duration agreement_time = std::chrono::seconds{10};

caf::error in_doubt(const std::string& why) { return caf::make_error(caf::sec::request_receiver_down, why); }

}  // namespace

void visit::answer(caf::message with) const {
  if (!is_forwarded) return answer_letter(what, std::move(with));
  key_answer wrapped{std::move(with)};
  if (wrapped.content.match_elements<once::kept_answer>())
    if (const auto schema = schema_of(wrapped.content.get_as<once::kept_answer>(0).value))
      wrapped.schema = schema->schema();
  answer_letter(what, caf::make_message(std::move(wrapped)));
}

const once::named_call* visit::named_call() const {
  return what.content.match_elements<once::named_call>() ? &what.content.get_as<once::named_call>(0)
                                                         : nullptr;
}

key_residents::key_residents(service_actor& host, keyed_kind kind, permit_ptr permit,
                             std::shared_ptr<lease_watchdog> watchdog, std::function<void(visit)> turn_away,
                             host_lookup find_host)
    : host_{host},
      kind_{std::move(kind)},
      permit_{std::move(permit)},
      watchdog_{std::move(watchdog)},
      turn_away_{std::move(turn_away)},
      find_host_{std::move(find_host)},
      versions_{kind_.default_state, kind_.options.accepts_new_default},
      // A test gets the same run every time.
      last_visit_number_{has_virtual_time(host.home_system()) ? host.id() << 32 : random_not_zero() / 2} {}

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
  if (one.what.content.match_elements<key_control::deadlock_probe>()) {
    if (auto* activation = find(one.key))
      follow(*activation, one.what.content.get_as<key_control::deadlock_probe>(0));
    return one.answer({});
  }
  const auto* named = one.named_call();
  if (named && (named->request.empty() || named->request.size() > key_bytes_max))
    return one.fail(caf::make_error(caf::sec::invalid_argument,
                                    std::string{"expected 1 to 255 bytes to name the request"}));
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
  one.number = ++last_visit_number_;
  if (named) one.request = requests_.open(one.key, named->request);
  its.waiting.push_back(std::move(one));
  advance(its);
}

void key_residents::advance(resident& one) {
  auto& its_shard = all_[shard_of(*one.key)];
  const bool leaves = vacating_[shard_of(*one.key)];
  if (leaves)
    for (auto& waited : std::exchange(one.waiting, {})) {
      if (accepts(waited, shard_of(*one.key))) {
        one.waiting.push_back(std::move(waited));
        continue;
      }
      waited.request.reset();
      if (waited.is_reminder)
        one.expects_reminder = false;
      else
        turn_away_(std::move(waited));
    }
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
    const auto& request = one.waiting.front().request;
    if ((request && !request->record) || one.handled_bytes >= unsaved_answer_bytes_max)
      return line_up(one, nullptr);
    auto next = std::move(one.waiting.front());
    one.waiting.pop_front();
    if (begin_turn(one, std::move(next))) return;
  }
  if (one.actor) return leaves ? stop(one) : one.line != &idle_ ? line_up(one, &idle_) : void();
  line_up(one, nullptr);
  if (!one.is_unsaved && !one.is_saving) its_shard.erase(its_shard.find(*one.key));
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
  probe_blocked_requests();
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
  vacating_since_[shard] = host_.clock().now();
  reminder_delays_[shard].clear();
  for (auto next = all_[shard].begin(); next != all_[shard].end();) advance(next++->second);
}

void key_residents::fill(exchange& what) {
  ++exchanges_sent_;
  for (std::size_t bytes = 0; !unsaved_.empty() && bytes < batch_bytes_max; unsaved_.pop_front()) {
    auto& one = *saving_.emplace_back(unsaved_.front());
    one.is_unsaved = false;
    one.is_saving = true;
    what.saves.push_back({*one.key, *one.kept});
    bytes += one.key->size() + one.kept->size() + std::exchange(one.handled_bytes, 0);
    if (one.reminder_saved_by == not_sent_yet) one.reminder_saved_by = exchanges_sent_;
    for (auto& handled : std::exchange(one.handled, {})) what.handled.push_back(std::move(handled));
    for (auto& held : std::exchange(one.held, {})) answers_.push_back(std::move(held));
  }
  for (std::size_t at = 0; at < std::min(unloaded_.size(), loads_max); ++at)
    what.loads.push_back(*unloaded_[at]->key);
  what.retention_ms = whole_ms(kind_.options.request_retention);
  what.needs_room = are_requests_full_;
  requests_.fill(what);
  versions_.fill(what);
}

void key_residents::publish() {
  const auto now = host_.clock().now();
  if (exchanges_settled_ == 1) version_2_expected_by_ = now + agreement_time;
  if (now < next_status_) return;
  next_status_ = now + status_period;
  if (now >= schema_problem_until_) status_.schema_problem.clear();
  status_.keeps_old_default = versions_.keeps_old_default();
  status_.awaits_version_2 = !is_version_2_ && now >= version_2_expected_by_;
  publish_status(kind_, status_);
}

void key_residents::settle(view& seen) {
  ++exchanges_settled_;
  is_version_2_ = seen.is_version_2;
  is_full_ = is_version_2_ ? seen.usage.key_bytes >= kind_.options.bytes_max : seen.is_full;
  are_requests_full_ = seen.usage.request_bytes >= kind_.options.request_bytes_max;
  isolated_key_ = seen.isolated_key;
  status_.usage = seen.usage;
  versions_.update(seen);
  publish();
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
  for (const auto& key : requests_.settle(seen))
    if (auto* activation = find(key)) advance(*activation);
  for (auto left = stalled_.size(); left > 0 && !stalled_.empty(); --left) advance(*stalled_.front());
}

void key_residents::abandon() {
  publish_status(kind_, {});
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
