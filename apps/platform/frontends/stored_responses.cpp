// SPDX-License-Identifier: BSD-3-Clause
#include "stored_responses.hpp"

#include <chrono>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/large_state.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "client_errors.hpp"

namespace bulwark::fronts {

namespace {

[[maybe_unused]] const bool are_frontend_messages_declared =
    detail::declare_block<bulwark_messages>("bulwark's fronts");

constexpr std::size_t swept_per_request = 8, swept_when_full = 1024;
/// The other half of a state's sessions is reserved for the application.
constexpr std::uint64_t sessions_trusted = consensus::session_limits{}.sessions_max / 2;

void forget_answer(stored_responses& state, std::map<std::string, given_answer>::iterator entry) {
  state.by_key.before_change(entry->first);
  state.by_place.before_change(entry->second.place);
  state.bytes -= entry->second.body.size();
  state.by_place.erase(entry->second.place);
  state.by_key.erase(entry);
}

void evict_oldest_answers(stored_responses& state) {
  while (state.by_key.size() > stored_responses::count_max || state.bytes > stored_responses::bytes_max)
    forget_answer(state, state.by_key.find(state.by_place.begin()->second));
}

template <class Message>
auto submit_to_stored_responses(const caf::actor& state, Message command) {
  return ask(state, std::chrono::seconds{10}, std::move(command)).retry({.is_repeatable = true});
}

http_answer unknown_outcome_answer(const std::string& reason) {
  return error_answer(504, request_outcome::unknown,
                      {error_sentence(caf::make_error(service_error::partly_done, reason))});
}

/// Moves everything into the fields that are stored, so that the first response equals its replays.
http_answer flattened(http_answer answer) {
  if (answer.shared_body && answer.content().size() <= stored_responses::body_bytes_max) {
    answer.body = answer.content();
    answer.shared_body.reset();
  }
  const http_headers allow{{"Allow", answer.allowed_methods}};
  if (answer.status == 405 && answer.headers.value_of("Allow").empty() && !answer.allowed_methods.empty() &&
      allow.validate().empty())
    answer.headers.push_back(allow.front());
  return answer;
}

given_answer to_stored_answer(std::uint64_t attempt, http_answer stored, const response_seal& seal) {
  if (stored.status == 503) return {attempt};
  if (stored.content().size() > stored_responses::body_bytes_max) {
    stored = unknown_outcome_answer("this key was answered before, with more than can be remembered");
  } else if (consensus::is_upgrade_finalized()) {
    stored = seal.seal(stored);
  }
  return {.attempt = attempt, .status = stored.status, .body = stored.body, .headers = stored.headers};
}

given_answer begin_in_version_1(stored_responses& state, const begin_once& request) {
  given_answer begun{.attempt = request.attempt,
                     .place = state.by_place.empty() ? 0 : state.by_place.rbegin()->first + 1};
  state.by_key.before_change(request.key);
  state.by_place.before_change(begun.place);
  state.by_key[request.key] = begun;
  state.by_place[begun.place] = request.key;
  evict_oldest_answers(state);
  return begun;
}

void expire_answers(stored_responses& state, const begin_once& request, std::int64_t now_ms) {
  state.by_id.sweep(now_ms, state.by_id.bytes >= request.bytes_max ? swept_when_full : swept_per_request);
  if (state.version_1_expires_ms == 0) state.version_1_expires_ms = request.now_ms + request.retention_ms;
  for (auto left = swept_per_request;
       left > 0 && now_ms >= state.version_1_expires_ms && !state.by_key.empty(); --left)
    forget_answer(state, state.by_key.begin());
}

given_answer begin_in_version_2(stored_responses& state, const begin_once& request, std::int64_t now_ms,
                                std::int64_t expires_ms) {
  const auto* known = state.by_id.find(request.id, now_ms);
  if (!known && state.by_id.bytes >= request.bytes_max) return {.verdict = key_verdict::no_room};
  if (!known) {
    if (request.uses_session) ++state.sessions_begun;
    given_answer begun{.attempt = request.attempt,
                       .place = state.sessions_begun,
                       .route = request.route,
                       .expires_ms = expires_ms};
    state.by_id.put(request.id, begun);
    return begun;
  }
  if (known->route != request.route) return {.verdict = key_verdict::other_route};
  auto entry = *known;
  const bool has_session = request.uses_session && state.sessions_begun - entry.place < sessions_trusted;
  if (entry.status == 0 && entry.attempt != request.attempt && has_session) {
    entry.attempt = request.attempt;
    entry.verdict = key_verdict::run_again;
    state.by_id.put(request.id, entry);
  }
  return entry;
}

later<http_answer> run_and_store(const caf::actor& state, const begin_once& request, bool is_first_attempt,
                                 const later<http_answer>& work, const response_seal& seal) {
  return work.then(flattened).then([=](const http_answer& answer) -> later<http_answer> {
    const bool stays_open =
        request.uses_session && (answer.status == 504 || (answer.status == 503 && !is_first_attempt));
    if (stays_open) return answer;
    // If this command is lost, a retry of the request gets the outcome "unknown".
    return submit_to_stored_responses(
               state, end_once{request.key, to_stored_answer(request.attempt, answer, seal), request.id})
        .otherwise([](const caf::error&) { return false; })
        .then([answer](bool) { return answer; });
  });
}

}  // namespace

given_answer stored_responses::apply(const begin_once& command, const consensus::apply_context& context) {
  // Log time advances in small steps, so one wrong clock does not expire all keys at once.
  const std::int64_t log_ms = context.log_time.count();
  const auto now_ms = std::min(command.now_ms, log_ms);
  if (!command.id.empty()) expire_answers(*this, command, now_ms);
  if (const auto known = by_key.find(command.key); known != by_key.end()) return known->second;
  if (command.id.empty()) return begin_in_version_1(*this, command);
  auto reply =
      begin_in_version_2(*this, command, now_ms, std::max(command.now_ms, log_ms) + command.retention_ms);
  reply.table_bytes = by_id.bytes;
  return reply;
}

bool stored_responses::apply(const end_once& command) {
  const auto is_running = [&](const given_answer& entry) {
    return entry.attempt == command.with.attempt && entry.status == 0;
  };
  if (const auto* entry = by_id.find(command.id, 0); entry && is_running(*entry)) {
    if (command.with.status == 0)
      by_id.erase(command.id);
    else
      by_id.put(command.id, {entry->attempt, command.with.status, command.with.body, entry->place,
                             entry->route, entry->expires_ms, key_verdict::none, 0, command.with.headers});
    return true;
  }
  const auto known = by_key.find(command.key);
  if (known == by_key.end() || !is_running(known->second)) return false;
  if (command.with.status == 0) {
    forget_answer(*this, known);
    return true;
  }
  by_key.before_change(command.key);
  known->second.status = command.with.status;
  known->second.body = command.with.body;
  bytes += command.with.body.size();
  evict_oldest_answers(*this);
  return true;
}

std::unique_ptr<consensus::state_cursor> stored_responses::begin_save(const form_part& schema) {
  return consensus::detail::save_large_state(*this, schema);
}

std::unique_ptr<consensus::state_restorer> stored_responses::begin_restore(const form_part& schema) {
  return consensus::detail::restore_large_state(*this, schema);
}

later<http_answer> answer_once(const caf::actor& state, begin_once request, const later<http_answer>& work,
                               const response_seal& seal) {
  request.attempt = random_bits();
  const auto time = cluster_time(state->home_system());
  request.now_ms = time.earliest_ms;
  request.retention_ms += time.width_ms();
  const auto proceed = [=](const given_answer& known) -> later<http_answer> {
    consensus::set_status("http-capacity", consensus::capacity_warning(
                                               "the idempotency keys of the HTTP frontend", known.table_bytes,
                                               request.bytes_max, "front_options::idempotency.bytes_max"));
    if (known.verdict == key_verdict::other_route)
      return http_routes::refusal(400, "this idempotency key was already used for another route",
                                  "Idempotency-Key");
    if (known.verdict == key_verdict::no_room)
      return http_routes::failure(caf::make_error(
          service_error::overloaded, std::string{"the HTTP frontend has no room for more idempotency keys"}));
    if (known.status != 0)
      return seal.open({known.status, known.body, {}, {known.headers.begin(), known.headers.end()}});
    if (known.attempt == request.attempt)
      return run_and_store(state, request, known.verdict != key_verdict::run_again, work, seal);
    const bool is_version_1 = known.expires_ms == 0;
    if (is_version_1 && request.uses_session) return work;
    return unknown_outcome_answer(
        "a request with this idempotency key is still in progress, or its node has failed");
  };
  return submit_to_stored_responses(state, request).then(proceed).otherwise(http_routes::failure);
}

}  // namespace bulwark::fronts

bulwark::consensus::replicated_state bulwark::given_answers_state() {
  return consensus::replicate<fronts::stored_responses>(fronts::stored_responses::state_name);
}
