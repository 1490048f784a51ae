// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replicated_front.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <chrono>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/messages.hpp"
#include "log/random_not_zero.hpp"
#include "replicated_envelope.hpp"
#include "schema_negotiator.hpp"

namespace bulwark::consensus {
namespace {

/// To the actor itself: time to try again what could not be written as the members have agreed.
struct held_turn {};

}  // namespace
}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::held_turn)

namespace bulwark::consensus {
namespace {

/// How long a message waits for all members to know its fields: about as long as a node takes to start.
constexpr auto hold_max = std::chrono::seconds{8};
constexpr auto look_again_after = std::chrono::milliseconds{50};
/// As long as nothing is agreed on, older members would not understand what a newer one writes. They agree at
/// once if all are there; a member that is down or of an earlier release is not waited for.
constexpr auto first_agreement_time = std::chrono::seconds{1};

/// What a replica's outcome is to whoever asked; an empty error if it is done.
caf::error error_of(outcome what) {
  switch (what) {
    case outcome::done: return {};
    case outcome::not_done: return caf::make_error(replicated_error::not_done);
    case outcome::no_leader: return caf::make_error(replicated_error::no_leader);
    case outcome::overloaded: return caf::make_error(replicated_error::overloaded);
    case outcome::unknown: break;
  }
  return caf::make_error(replicated_error::unknown);
}

caf::error error_of(machine_answer what, std::string_view text) {
  switch (what) {
    case machine_answer::reply:
    case machine_answer::formed_reply: return {};
    case machine_answer::refused: return caf::make_error(replicated_error::refused, std::string{text});
    case machine_answer::stale_session: return caf::make_error(replicated_error::stale_session);
    case machine_answer::no_session: return caf::make_error(replicated_error::no_session);
    case machine_answer::not_kept: return caf::make_error(replicated_error::not_kept);
    case machine_answer::other_form:
    case machine_answer::not_understood: break;
  }
  return caf::make_error(replicated_error::not_understood);
}

/// The replica refused the request for its size, or did not answer: it crashed before or after it had taken
/// the request.
caf::error error_of_failure(const caf::error& why, request_kind kind) {
  if (why == caf::sec::invalid_argument) return error_with(replicated_error::too_large, why.context());
  if (kind != request_kind::write || (why && why == service_error::not_handled))
    return caf::make_error(replicated_error::not_done);
  if (why && why == service_error::overloaded) return caf::make_error(replicated_error::overloaded);
  return caf::make_error(replicated_error::unknown);
}

replicated_front::when_replied without_form(replicated_front::when_answered then) {
  return [then = std::move(then)](std::string_view reply, std::string_view, at_most old,
                                  const caf::error& problem) { then(reply, old, problem); };
}

}  // namespace

replicated_front::replicated_front(caf::actor_config& config, caf::actor replica, std::string state,
                                   std::shared_ptr<schema_table> board)
    : system_actor{config}, replica_{std::move(replica)}, state_{std::move(state)}, board_{std::move(board)} {
  seed_ = random_not_zero();
}

replicated_front::~replicated_front() = default;

void replicated_front::speak_of_forms(const state_forms& own, state_forms baseline) {
  baseline_ = std::move(baseline);
  if (!board_) return;
  agreed_until_ = clock().now() + first_agreement_time;
  speaker_ = std::make_unique<schema_negotiator>(*this, own);
}

bool replicated_front::takes(caf::mailbox_element& element) {
  auto& what = element.content();
  if (what.match_elements<held_turn>()) {
    looks_again_ = false;
    try_again();
  } else if (what.match_elements<forms_news>()) {
    if (speaker_) speaker_->take(what.get_as<forms_news>(0).what);
    try_again();
  } else if (what.match_elements<forms_turn>()) {
    if (speaker_) speaker_->take(what.get_as<forms_turn>(0));
  } else {
    return false;
  }
  return true;
}

// -- requests ----------------------------------------------------------------------------------------------

void replicated_front::submit_command(std::size_t kind, const session_key* session, written_message what,
                                      when_replied then) {
  submit_request({static_cast<std::uint8_t>(request_kind::write), kind,
                  session ? std::optional{*session} : std::nullopt, 0, std::move(what), std::move(then)});
}

void replicated_front::submit_query(std::size_t kind, const at_most* limit, written_message what,
                                    when_replied then) {
  const auto how = limit ? request_kind::stale_read : request_kind::read;
  const auto age = limit ? std::max(limit->age, std::chrono::milliseconds{0}).count() : 0;
  submit_request({static_cast<std::uint8_t>(how),
                  kind,
                  {},
                  static_cast<std::uint64_t>(age),
                  std::move(what),
                  std::move(then)});
}

void replicated_front::submit_command(std::size_t kind, const session_key* session, std::string_view body,
                                      when_answered then) {
  submit_command(kind, session, written_message{std::string{body}}, without_form(std::move(then)));
}

void replicated_front::submit_query(std::size_t kind, const at_most* limit, std::string_view body,
                                    when_answered then) {
  submit_query(kind, limit, written_message{std::string{body}}, without_form(std::move(then)));
}

std::optional<std::string> replicated_front::payload_of(const open_request& what) {
  const auto* own = what.what.form;
  const auto agreed = board_ && own ? board_->now().agreed : state_forms{};
  const bool is_command = request_kind{what.how} == request_kind::write;
  const auto* session = what.session ? &*what.session : nullptr;
  // Anybody may know the next one: it is for shuffling, not for secrets.
  if (is_command) seed_ = seed_ * 6364136223846793005u + 1442695040888963407u;
  if (!agreed && own && clock().now() < agreed_until_) return std::nullopt;
  const auto& forms = agreed ? agreed : baseline_;
  std::string_view body = what.what.body;
  std::string shorter;
  auto seed = seed_;
  if (own && forms) {
    const auto* as = (is_command ? forms.command(what.kind) : forms.query(what.kind)).message;
    if (!as) return std::nullopt;
    if (as->text != own->text && !covers(*as, *own)) {
      if (baseline_) {
        auto known = drop_new_fields(*own, body, *as);
        if (!known) return std::nullopt;
        shorter = std::move(known->bytes);
        seed = dropped_fields_seed;
      } else if (!what.what.shorten(body, *as, shorter)) {
        return std::nullopt;
      }
      body = shorter;
      own = as;
    }
  }
  if (!own || !agreed)
    return is_command ? make_command(what.kind, command_time(), seed, session, body)
                      : make_query(what.kind, body);
  return is_command ? make_command(what.kind, command_time(), seed, session, own->text, body)
                    : make_query(what.kind, own->text, body);
}

void replicated_front::submit_request(open_request what) {
  const auto number = ++requests_;
  what.until = clock().now() + hold_max;
  open_.emplace(number, std::move(what));
  dispatch(number);
}

void replicated_front::dispatch(std::uint64_t number) {
  if (const auto conflict = board_ ? board_->now().conflict : std::string{}; !conflict.empty())
    return answer(number, {}, {}, {}, caf::make_error(replicated_error::not_done, conflict));
  auto& what = open_.at(number);
  auto payload = payload_of(what);
  if (!board_) what.what.body = {};  // it is never written another time
  if (payload)
    hand_over(number, *std::move(payload));
  else
    hold(number);
}

void replicated_front::hand_over(std::uint64_t number, std::string payload) {
  const auto& what = open_.at(number);
  submit request_to_replica{what.how, std::move(payload), what.age_ms};
  if (!state_.empty()) request_to_replica.payload = addressed_to(state_, request_to_replica.payload);
  request(replica_, caf::infinite, std::move(request_to_replica))
      .then(
          [this, number](const submit_result& result) {
            if (auto problem = error_of(outcome{result.outcome}))
              answer(number, {}, {}, {}, problem);
            else
              take(number, result.reply, {std::chrono::milliseconds{result.age_ms}});
          },
          [this, number, kind = what.how](const caf::error& why) {
            answer(number, {}, {}, {}, error_of_failure(why, request_kind{kind}));
          });
}

void replicated_front::take(std::uint64_t number, std::string_view reply, at_most old) {
  auto [how, rest] = split_reply(reply);
  if (how == machine_answer::other_form) return hold(number);
  std::string_view form;
  if (how == machine_answer::formed_reply) {
    wire_reader in{rest};
    if (!in.get_bytes(form)) how = machine_answer::not_understood;
    rest.remove_prefix(rest.size() - in.left());
  }
  answer(number, rest, form, old, error_of(how, rest));
}

void replicated_front::answer(std::uint64_t number, std::string_view reply, std::string_view form,
                              at_most old, const caf::error& problem) {
  const auto asked = open_.extract(number);
  if (!asked.empty()) asked.mapped().then(reply, form, old, problem);
}

// -- those that wait until all members know their fields
// -----------------------------------------------------

void replicated_front::hold(std::uint64_t number) {
  if (!open_.contains(number)) return;
  held_.insert(number);
  if (!std::exchange(looks_again_, true)) delayed_send(this, look_again_after, held_turn{});
}

void replicated_front::try_again() {
  for (const auto number : std::exchange(held_, {})) {
    const auto& what = open_.at(number);
    if (clock().now() >= what.until)
      answer(number, {}, {}, {},
             caf::make_error(
                 replicated_error::not_done,
                 std::string{"this was not done: it has fields that not every node knows yet, as some run "
                             "an older program"}));
    else
      dispatch(number);
  }
}

void replicated_front::on_exit() {
  speaker_.reset();
  held_.clear();
  // A promise that is merely dropped would leave its owner waiting for ever.
  for (const auto& [number, asked] : std::exchange(open_, {}))
    asked.then({}, {}, {}, error_of_failure({}, request_kind{asked.how}));
  replica_ = nullptr;
}

}  // namespace bulwark::consensus
