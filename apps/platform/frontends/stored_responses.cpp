// SPDX-License-Identifier: BSD-3-Clause
#include "stored_responses.hpp"

#include <chrono>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "client_errors.hpp"
#include "storage/actors/disk_notice.hpp"
#include "streams/streamed_body.hpp"

namespace bulwark::fronts {

namespace {

[[maybe_unused]] const bool are_frontend_messages_declared =
    detail::declare_block<consensus::responses::bulwark_messages>("bulwark's fronts");

template <class Message>
auto submit_to_stored_responses(const caf::actor& state, Message command) {
  return ask(state, std::chrono::seconds{10}, std::move(command)).retry({.is_repeatable = true});
}

/// Once the table has asked for that, the requests of a node look for their keys first.
struct lookup_hint {
  std::atomic<bool> is_needed{};
};

/// Yields the entry of the key, as begin_once does, but also if that is on disk.
later<given_answer> claim_key(const caf::actor& state, const begin_once& request, int tries_left = 4) {
  auto& hint = process_local<lookup_hint>();
  const auto begin = [=, &hint](const given_answer& found) -> later<given_answer> {
    // Only commands advance the time of the table, which decides whether a response has expired.
    if (found.status != 0 && (found.expires_ms > request.now_ms || tries_left == 0))
      return found.route == request.route ? found : given_answer{.verdict = key_verdict::other_route};
    auto command = request;
    command.seen = found.status == 0 ? found.position : 0;
    return submit_to_stored_responses(state, std::move(command))
        .then([=, &hint](const given_answer& known) -> later<given_answer> {
          if (known.verdict != key_verdict::look_first) return known;
          hint.is_needed = true;
          if (tries_left == 0) return given_answer{.verdict = key_verdict::no_room};
          return claim_key(state, request, tries_left - 1);
        });
  };
  if (!hint.is_needed) return begin({});
  return submit_to_stored_responses(state, consensus::responses::find_response{request.id, request.now_ms})
      .reads_only()
      .then(begin);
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

later<http_answer> answer_once(const caf::actor& state, begin_once request, const later<http_answer>& work,
                               const response_seal& seal) {
  request.attempt = random_bits();
  const auto time = cluster_time(state->home_system());
  request.now_ms = time.earliest_ms;
  request.retention_ms += time.width_ms();
  const auto& disks = consensus::rows::disk_notice::of_this_node();
  if (disks.is_disk_used && consensus::is_upgrade_finalized()) request.table = request.attempt;
  auto claim = request;
  if (steady_now() < disks.root_short_until.load()) claim.bytes_max = 0;
  const auto proceed = [=](const given_answer& known) -> later<http_answer> {
    if (known.table_bytes > 0)
      consensus::set_status(
          "http-capacity",
          consensus::capacity_warning("the idempotency keys of the HTTP frontend", known.table_bytes,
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
  return claim_key(state, claim).then(proceed).otherwise(http_routes::failure);
}

later<http_answer> finish_upload_once(const caf::actor& state, const begin_once& request,
                                      const later<http_answer>& work, const response_seal& seal) {
  return work.then([=](http_answer answer) {
    const auto sink = answer.sink;
    if (!sink) return answer;
    const auto finish = [=](std::string piece) {
      // This removes the pieces of a repeated or failed upload, and leaves a finished one alone.
      const auto clean_up = [sink](const http_answer& last) {
        return sink->abandon().otherwise([](const caf::error&) { return done{}; }).then([last] {
          return last;
        });
      };
      return answer_once(state, request, sink->finish(std::move(piece)).otherwise(http_routes::failure), seal)
          .then(clean_up);
    };
    answer.sink = std::make_shared<const body_sink>(body_sink{sink->write, finish, sink->abandon});
    return answer;
  });
}

}  // namespace bulwark::fronts

bulwark::consensus::replicated_state bulwark::given_answers_state() {
  return consensus::responses::table_state();
}
