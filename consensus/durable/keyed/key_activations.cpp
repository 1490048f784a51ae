// SPDX-License-Identifier: BSD-3-Clause
#include "key_activations.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "lease/lease_holder.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr std::size_t loads_max = 4096;  ///< The limit applies to one exchange.
constexpr std::size_t stops_max = 2048;  ///< The limit applies to one tick.
/// A key and its replies are saved in one exchange, so the key pauses when its unsaved replies reach this
/// size.
constexpr std::size_t unsaved_answer_bytes_max = 1u << 20;
constexpr duration status_period = std::chrono::seconds{1};
constexpr duration agreement_time = std::chrono::seconds{10};

caf::error unknown_outcome_error(const std::string& cause) {
  return caf::make_error(caf::sec::request_receiver_down, cause);
}

/// An `abort` overtakes the `acquire` of its attempt, which would then lock the key for nobody.
void drop_aborted_acquire(std::list<pending_request>& waiting, const key_control::lock_request& step) {
  if (step.step != key_control::lock_step::abort) return;
  waiting.remove_if([&](const pending_request& queued) {
    const auto* earlier = queued.as<key_control::lock_request>();
    if (!earlier || queued.passes_lock() || earlier->attempt != step.attempt) return false;
    queued.fail(caf::make_error(service_error::expired));
    return true;
  });
}

}  // namespace

key_activations::key_activations(service_actor& host, keyed_kind kind, permit_ptr permit,
                                 std::shared_ptr<lease_watchdog> watchdog,
                                 std::function<void(pending_request)> reroute, const node_context& node)
    : host_{host},
      kind_{std::move(kind)},
      permit_{std::move(permit)},
      watchdog_{std::move(watchdog)},
      reroute_{std::move(reroute)},
      node_{node},
      versions_{kind_.default_state, kind_.options.accepts_new_default},
      // Tests in virtual time must be deterministic.
      last_request_number_{has_virtual_time(host.home_system()) && !is_simulated() ? host.id() << 32
                                                                                   : random_not_zero() / 2} {}

key_activations::key_activation* key_activations::find(const std::string& key) {
  auto& shard = shards_[shard_of(key)];
  const auto found = shard.find(key);
  return found == shard.end() ? nullptr : &found->second;
}

void key_activations::move_to_queue(key_activation& activation, std::list<key_activation*>* queue) {
  if (queue && activation.queue)
    queue->splice(queue->end(), *activation.queue, activation.position);
  else if (queue)
    activation.position = queue->insert(queue->end(), &activation);
  else if (activation.queue)
    activation.queue->erase(activation.position);
  activation.queue = queue;
  activation.since = host_.clock().now();
}

void key_activations::admit(pending_request incoming, std::uint64_t token) {
  if (incoming.envelope.content.match_elements<key_control::deadlock_probe>()) {
    if (auto* activation = find(incoming.key))
      follow(*activation, incoming.envelope.content.get_as<key_control::deadlock_probe>(0));
    return incoming.answer({});
  }
  if (!incoming.isolate_if_suspect(node_))
    return incoming.fail(caf::make_error(service_error::not_handled,
                                         std::string{"other work that may crash this node is running"}));
  const auto* named = incoming.named_call();
  if (named && (named->request.empty() || named->request.size() > key_bytes_max))
    return incoming.fail(caf::make_error(caf::sec::invalid_argument,
                                         std::string{"the idempotency key must have 1 to 255 bytes"}));
  auto& activation = activate(incoming.key, token);
  auto& waiting = activation.waiting;
  if (incoming.needs_free_key() && (activation.turn || !waiting.empty()))
    return incoming.answer(caf::make_message(false));
  if (incoming.is_reminder && std::exchange(activation.expects_reminder, true)) return;
  const bool passes_lock = incoming.passes_lock();
  if (!incoming.is_reminder && !passes_lock)
    if (auto refusal = check_key_queue(activation, incoming)) return incoming.fail(std::move(refusal));
  incoming.number = ++last_request_number_;
  if (passes_lock) drop_aborted_acquire(waiting, *incoming.as<key_control::lock_request>());

  if (named) incoming.request = requests_.open(incoming.key, scoped_name(incoming.key, named->request));
  if (const auto* delivered = incoming.as<key_control::delivery>(); delivered && !delivered->sender.empty())
    incoming.request = requests_.open(incoming.key, receipt_name(incoming.key, delivered->sender));
  if (incoming.timeline.trace)
    if (const auto* reason = reason_to_wait(activation, incoming)) incoming.timeline.enter("wait", reason);
  const auto position =
      passes_lock ? std::ranges::find_if_not(waiting, &pending_request::passes_lock) : waiting.end();
  waiting.insert(position, std::move(incoming));
  advance(activation);
}

caf::error key_activations::check_key_queue(key_activation& activation,
                                            const pending_request& request) const {
  const auto length = activation.waiting.size();
  if (length >= kind_.options.waiting_for_key_max) return caf::make_error(service_error::overloaded);
  if (!request.is_new_work && !request.as<key_control::lock_request>()) return {};
  if (!activation.admission && length < admission_control::overloaded_length_min) return {};
  if (!activation.admission) activation.admission = std::make_unique<admission_control>();
  const auto now = host_.clock().now();
  // The handler needs some of the time, too.
  const auto limit = std::min(request.worth_lock_until - now, (request.start_by - now) / 4 * 3);
  if (process_shedding().queue_time.load() == duration::zero() ||
      activation.admission->admits_within(length, limit, now))
    return {};
  ++process_shedding().refused_requests;
  return caf::make_error(service_error::overloaded,
                         std::string{"too many requests wait for this key; retry later"});
}

const char* key_activations::reason_to_wait(key_activation& activation,
                                            const pending_request& request) const {
  if (!activation.kept) return "for the key's state to load";
  if (is_blocked(activation) && !request.passes_lock()) return "for a transaction that holds the key";
  if (activation.turn || activation.is_stopping || !activation.waiting.empty())
    return "for the key's earlier requests";
  if (request.request) return "for the lookup of its idempotency key";
  return permit_->may_act(host_.clock().now()) ? nullptr : "for the node to renew its lease";
}

key_activations::key_activation& key_activations::activate(const std::string& key, std::uint64_t token) {
  const auto [entry, is_new] = shards_[shard_of(key)].try_emplace(key);
  auto& activation = entry->second;
  if (is_new) {
    activation.key = &entry->first;
    activation.token = token;
    activation.saved_serial = last_request_number_;
    unloaded_.push_back(&activation);
  }
  // The table raises early tokens without a move. Unsaved outbox entries must not look older than they are.
  if (!activation.is_unsaved && !activation.is_saving) activation.token = std::max(activation.token, token);
  return activation;
}

void key_activations::reroute_waiting(key_activation& activation) {
  if (activation.duties) activation.waiting.splice(activation.waiting.end(), activation.duties->watchers);
  for (auto& queued : std::exchange(activation.waiting, {})) {
    if (accepts(queued, shard_of(*activation.key))) {
      activation.waiting.push_back(std::move(queued));
      continue;
    }
    queued.request.reset();
    if (queued.is_reminder)
      activation.expects_reminder = false;
    else
      reroute_(std::move(queued));
  }
}

bool key_activations::run_waiting(key_activation& activation) {
  auto& waiting = activation.waiting;
  while (!activation.turn && !activation.is_stopping) {
    if (!waiting.empty() && waiting.front().needs_free_key() && is_blocked(activation)) {
      waiting.front().answer(caf::make_message(false));
      waiting.pop_front();
      continue;
    }
    if (waiting.empty() || (is_blocked(activation) && !waiting.front().passes_lock())) return true;
    if (waiting.front().is_reminder && kind_.waits_for_outbox &&
        !activation.kept->extension().outbox.empty()) {
      if (waiting.size() == 1) return true;
      waiting.splice(waiting.end(), waiting, waiting.begin());
    }
    if (!permit_->may_act(host_.clock().now())) {
      move_to_queue(activation, &stalled_);
      return false;
    }
    const auto& request = waiting.front().request;
    if ((request && !request->record) || activation.handled_bytes >= unsaved_answer_bytes_max) {
      move_to_queue(activation, nullptr);
      return false;
    }
    auto next = std::move(waiting.front());
    waiting.pop_front();
    const auto now = host_.clock().now();
    // A lock that goes to an attempt which is about to expire is wasted for all who wait behind it.
    const bool is_too_late = now > next.worth_lock_until && !waiting.empty();
    if (activation.admission && !next.passes_lock())
      activation.admission->on_served(is_too_late || now > next.start_by ? 0 : 1, waiting.size(), now);
    if (is_too_late) {
      next.fail(caf::make_error(service_error::expired));
      continue;
    }
    begin_turn(activation, std::move(next));
  }
  return false;
}

void key_activations::advance(key_activation& activation) {
  auto& shard = shards_[shard_of(*activation.key)];
  const bool is_releasing = vacating_[shard_of(*activation.key)];
  if (is_releasing) reroute_waiting(activation);
  if (!activation.kept) return;
  attend(activation);
  if (activation.is_stuck) {
    for (const auto& queued : std::exchange(activation.waiting, {}))
      queued.answer(caf::make_message(caf::make_error(
          service_error::not_handled, std::string{"the key's actor is blocked in a handler"})));
    activation.expects_reminder = false;
    return;
  }
  if (!run_waiting(activation)) return;
  if (activation.actor) {
    if (is_releasing) {
      stop(activation);
    } else if (activation.queue != &idle_) {
      move_to_queue(activation, &idle_);
    }
    return;
  }
  move_to_queue(activation, nullptr);
  if (activation.is_unsaved || activation.is_saving || is_needed(activation)) return;
  shard.erase(shard.find(*activation.key));
}

void key_activations::reply_when_saved(key_activation& activation, pending_request finished,
                                       caf::message answer, kept_key stored) {
  const bool is_safe =
      !activation.is_unsaved && !activation.is_saving && permit_->may_act(host_.clock().now());
  if (is_safe && stored == *activation.kept) return finished.answer(std::move(answer));
  finished.timeline.enter("save", "on a majority of the nodes");
  activation.held.push_back({std::move(finished), std::move(answer)});
  ++held_answers_;
  save(activation, std::move(stored));
}

void key_activations::save(key_activation& activation, kept_key stored) {
  activation.kept = std::move(stored);
  if (!std::exchange(activation.is_unsaved, true)) unsaved_.push_back(&activation);
}

void key_activations::stop(key_activation& activation) {
  move_to_queue(activation, &stopping_);
  activation.is_stopping = true;
  --active_actors_;
  kill_now(activation.actor);
}

void key_activations::take(const key_ended& ended) {
  auto* activation = find(ended.key);
  if (!activation || !activation->actor || activation->actor.id() != ended.actor) return;
  // An exception is the handler's way to reject a transaction, so there is no point in another attempt.
  if (activation->turn && activation->turn->passes_lock() && ended.reason == caf::sec::runtime_error)
    fail_turn(*activation, bulwark::detail::internal_error("a handler threw " + error_text(ended.reason)));
  if (activation->turn)
    fail_turn(*activation, unknown_outcome_error("the key's actor exited: " + error_text(ended.reason)));
  if (!std::exchange(activation->is_stopping, false)) --active_actors_;
  if (std::exchange(activation->is_stuck, false)) --stuck_[shard_of(ended.key)];
  activation->actor = nullptr;
  advance(*activation);
}

void key_activations::tick() {
  const auto now = host_.clock().now();
  probe_blocked_requests();
  attend_due_keys();
  while (!busy_.empty() && now - busy_.front()->since >= kind_.options.turn_limit) {
    fail_turn(*busy_.front(), caf::make_error(service_error::hung));
    stop(*busy_.front());
  }
  while (!stopping_.empty() && now - stopping_.front()->since >= kind_.options.turn_limit) {
    auto& activation = *stopping_.front();
    move_to_queue(activation, nullptr);
    activation.is_stuck = true;
    ++stuck_[shard_of(*activation.key)];
    reopen(shard_of(*activation.key));
    advance(activation);
  }
  for (std::size_t stopped = 0; !idle_.empty(); ++stopped) {
    const bool has_timed_out = stopped < stops_max && now - idle_.front()->since >= kind_.options.idle;
    if (!has_timed_out && active_actors_ <= awake_max_) break;
    stop(*idle_.front());
  }
}

void key_activations::vacate(std::uint32_t shard) {
  if (stuck_[shard] > 0 || std::exchange(vacating_[shard], true)) return;
  vacating_since_[shard] = host_.clock().now();
  reminder_delays_[shard].clear();
  for (auto next = shards_[shard].begin(); next != shards_[shard].end();) advance(next++->second);
}

std::size_t key_activations::fill(exchange& command, std::size_t bytes_max) {
  ++exchanges_sent_;
  std::size_t bytes = 0;
  for (; !unsaved_.empty() && bytes < bytes_max; unsaved_.pop_front()) {
    auto& activation = *saving_.emplace_back(unsaved_.front());
    activation.is_unsaved = false;
    activation.is_saving = true;
    activation.saving_serial = last_request_number_;
    command.saves.push_back({*activation.key, *activation.kept});
    bytes += activation.key->size() + activation.kept->size() + std::exchange(activation.handled_bytes, 0);
    if (activation.reminder_saved_by == not_sent_yet) activation.reminder_saved_by = exchanges_sent_;
    for (auto& handled : std::exchange(activation.handled, {})) command.handled.push_back(std::move(handled));
    std::ranges::move(std::exchange(activation.dead_reminders, {}),
                      std::back_inserter(command.dead_reminders));
    for (auto& held : std::exchange(activation.held, {})) answers_.push_back(std::move(held));
  }
  const auto loads = std::min({unloaded_.size(), loads_max, 1 + bytes_max / (load_bytes_ + 1)});
  for (std::size_t index = 0; index < loads; ++index) command.loads.push_back(*unloaded_[index]->key);
  command.retention_ms = whole_ms(kind_.options.request_retention);
  command.receipt_retention_ms = whole_ms(kind_.options.receipt_retention);
  command.needs_room = are_requests_full_;
  requests_.fill(command);
  versions_.fill(command);
  return bytes;
}

void key_activations::publish() {
  const auto now = host_.clock().now();
  if (exchanges_settled_ == 1) version_2_expected_by_ = now + agreement_time;
  if (now < next_status_) return;
  next_status_ = now + status_period;
  if (now >= schema_problem_until_) status_.schema_problem.clear();
  if (now >= outbox_problem_until_ || status_.usage.outbox_messages == 0) status_.outbox_problem.clear();
  status_.keeps_old_default = versions_.keeps_old_default();
  status_.awaits_version_2 = !kind_.needs_version_3 && !is_version_2_ && now >= version_2_expected_by_;
  publish_status(kind_, host_.id(), status_);
}

void key_activations::settle(view& reply) {
  ++exchanges_settled_;
  is_version_2_ = reply.is_version_2;
  is_version_3_ = reply.is_version_3;
  is_version_6_ = reply.is_version_6;
  is_full_ = is_version_2_ ? reply.usage.key_bytes >= kind_.options.bytes_max : reply.is_full;
  are_requests_full_ = reply.usage.request_bytes >= kind_.options.request_bytes_max;
  isolated_key_ = reply.isolated_key;
  status_.usage = reply.usage;
  versions_.update(reply);
  publish();
  held_answers_ -= answers_.size();
  for (auto& held : std::exchange(answers_, {})) held.request.answer(std::move(held.answer));
  for (auto* activation : std::exchange(saving_, {})) {
    activation->is_saving = false;
    activation->saved_serial = activation->saving_serial;
    advance(*activation);
  }
  if (!reply.loaded.empty()) load_bytes_ = 0;
  for (auto& kept : reply.loaded) {
    load_bytes_ += kept.size() / reply.loaded.size();
    auto& activation = *unloaded_.front();
    unloaded_.pop_front();
    activation.kept = std::move(kept);
    advance(activation);
  }
  for (const auto& key : requests_.settle(reply))
    if (auto* activation = find(key)) advance(*activation);
  for (auto left = stalled_.size(); left > 0 && !stalled_.empty(); --left) advance(*stalled_.front());
}

void key_activations::abandon() {
  withdraw_status();
  const auto lost = caf::make_message(unknown_outcome_error("the key's host stopped before it could reply"));
  for (const auto& held : std::exchange(answers_, {})) held.request.answer(lost);
  for (auto& shard : shards_)
    for (const auto& [key, activation] : shard) {
      if (activation.actor) kill_now(activation.actor);
      if (activation.turn) activation.turn->answer(lost);
      for (const auto& held : activation.held) held.request.answer(lost);
      for (const auto& queued : activation.waiting)
        queued.refuse(caf::make_error(service_error::not_handled));
      if (activation.duties)
        for (const auto& watcher : activation.duties->watchers)
          watcher.refuse(caf::make_error(service_error::not_handled));
    }
}

}  // namespace bulwark::consensus::keys
