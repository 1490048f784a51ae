// SPDX-License-Identifier: BSD-3-Clause
#include "stored_responses.hpp"

#include <chrono>
#include <random>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/large_state.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "bulwark/consensus/unreplicated.hpp"

namespace bulwark::fronts {

namespace {

[[maybe_unused]] const bool knows_given_answers = detail::declare_block<bulwark_messages>("bulwark's fronts");

constexpr std::size_t swept_per_request = 8, swept_when_full = 1024;
/// The other half of a state's sessions is left for those of the application.
constexpr std::uint64_t sessions_trusted = consensus::session_limits{}.sessions_max / 2;

void forget_answer(stored_responses& all, std::map<std::string, given_answer>::iterator which) {
  all.by_key.before_change(which->first);
  all.by_place.before_change(which->second.place);
  all.bytes -= which->second.body.size();
  all.by_place.erase(which->second.place);
  all.by_key.erase(which);
}

void keep_to_bounds(stored_responses& all) {
  while (all.by_key.size() > stored_responses::count_max || all.bytes > stored_responses::bytes_max)
    forget_answer(all, all.by_key.find(all.by_place.begin()->second));
}

template <class Message>
auto tell_given_answers(const caf::actor& state, Message what) {
  return ask(state, std::chrono::seconds{10}, std::move(what)).retry({.is_repeatable = true});
}

http_answer in_doubt_for(const std::string& why) {
  return http_routes::failure(caf::make_error(service_error::partly_done, why));
}

given_answer as_remembered(std::uint64_t attempt, const http_answer& got) {
  if (got.status == 503) return {attempt};
  const auto kept = got.body.size() <= stored_responses::body_bytes_max
                        ? got
                        : in_doubt_for("this key was answered before, with more than can be remembered");
  return {attempt, kept.status, kept.body};
}

given_answer begin_in_version_1(stored_responses& state, const begin_once& request) {
  given_answer begun{.attempt = request.attempt,
                     .place = state.by_place.empty() ? 0 : state.by_place.rbegin()->first + 1};
  state.by_key.before_change(request.key);
  state.by_place.before_change(begun.place);
  state.by_key[request.key] = begun;
  state.by_place[begun.place] = request.key;
  keep_to_bounds(state);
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

later<http_answer> run_and_remember(const caf::actor& state, const begin_once& request, bool is_first_attempt,
                                    const later<http_answer>& work) {
  return work.then([=](const http_answer& answer) -> later<http_answer> {
    const bool stays_open =
        request.uses_session && (answer.status == 504 || (answer.status == 503 && !is_first_attempt));
    if (stays_open) return answer;
    // If this is lost, a repetition is told that the outcome is unknown.
    return tell_given_answers(state,
                              end_once{request.key, as_remembered(request.attempt, answer), request.id})
        .otherwise([](const caf::error&) { return false; })
        .then([answer](bool) { return answer; });
  });
}

}  // namespace

given_answer stored_responses::apply(const begin_once& what, const consensus::apply_context& context) {
  // The time of the log moves in small steps, so one wrong clock does not expire all keys at once.
  const std::int64_t log_ms = context.log_time.count();
  const auto now_ms = std::min(what.now_ms, log_ms);
  if (!what.id.empty()) expire_answers(*this, what, now_ms);
  if (const auto known = by_key.find(what.key); known != by_key.end()) return known->second;
  if (what.id.empty()) return begin_in_version_1(*this, what);
  auto reply = begin_in_version_2(*this, what, now_ms, std::max(what.now_ms, log_ms) + what.retention_ms);
  reply.table_bytes = by_id.bytes;
  return reply;
}

bool stored_responses::apply(const end_once& what) {
  const auto is_running = [&](const given_answer& entry) {
    return entry.attempt == what.with.attempt && entry.status == 0;
  };
  if (const auto* entry = by_id.find(what.id, 0); entry && is_running(*entry)) {
    if (what.with.status == 0)
      by_id.erase(what.id);
    else
      by_id.put(what.id, {entry->attempt, what.with.status, what.with.body, entry->place, entry->route,
                          entry->expires_ms});
    return true;
  }
  const auto known = by_key.find(what.key);
  if (known == by_key.end() || !is_running(known->second)) return false;
  if (what.with.status == 0) {
    forget_answer(*this, known);
    return true;
  }
  by_key.before_change(what.key);
  known->second.status = what.with.status;
  known->second.body = what.with.body;
  bytes += what.with.body.size();
  keep_to_bounds(*this);
  return true;
}

std::unique_ptr<consensus::state_cursor> stored_responses::begin_save(const form_part& schema) {
  return consensus::detail::save_large_state(*this, schema);
}

std::unique_ptr<consensus::state_restorer> stored_responses::begin_restore(const form_part& schema) {
  return consensus::detail::restore_large_state(*this, schema);
}

later<http_answer> answer_once(const caf::actor& state, begin_once request, const later<http_answer>& work) {
  std::random_device source;
  request.attempt = std::uint64_t{source()} << 32 | source();
  request.now_ms = consensus::time_of_day_ms(state->home_system());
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
    if (known.status != 0) return http_answer{known.status, known.body};
    if (known.attempt == request.attempt)
      return run_and_remember(state, request, known.verdict != key_verdict::run_again, work);
    const bool is_version_1 = known.expires_ms == 0;
    if (is_version_1 && request.uses_session) return work;
    return in_doubt_for("a request with this key is at work, or its node was lost");
  };
  return tell_given_answers(state, request).then(proceed).otherwise(http_routes::failure);
}

}  // namespace bulwark::fronts

bulwark::consensus::replicated_state bulwark::given_answers_state() {
  return consensus::replicate<fronts::stored_responses>(fronts::stored_responses::state_name);
}
