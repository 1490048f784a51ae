// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replicated_front.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <chrono>
#include <utility>

#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/messages.hpp"
#include "log/random_not_zero.hpp"
#include "replicated_envelope.hpp"
#include "schema_negotiator.hpp"

namespace bulwark::consensus {
namespace {

/// The proxy sends this timer message to itself to retry its deferred requests.
struct deferred_retry_timer {};

}  // namespace
}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::deferred_retry_timer)

namespace bulwark::consensus {
namespace {

/// A request waits this long for all members to support its fields. A node takes about as long to start.
constexpr auto deferral_timeout = std::chrono::seconds{8};
constexpr auto deferred_retry_interval = std::chrono::milliseconds{50};
/// Before the first agreement, older members would not understand what a newer one writes. The members agree
/// immediately if all are up. This timeout avoids waiting for one that is down or runs an earlier release.
constexpr auto first_agreement_timeout = std::chrono::seconds{1};

/// Converts a replica's outcome to the caller's error, which is empty on success.
caf::error error_of(outcome result) {
  switch (result) {
    case outcome::done: return {};
    case outcome::not_done: return caf::make_error(replicated_error::not_done);
    case outcome::no_leader: return caf::make_error(replicated_error::no_leader);
    case outcome::overloaded: return caf::make_error(replicated_error::overloaded);
    case outcome::unknown: break;
  }
  return caf::make_error(replicated_error::unknown);
}

caf::error error_of(machine_answer result, std::string_view text) {
  switch (result) {
    case machine_answer::reply:
    case machine_answer::formed_reply: return {};
    case machine_answer::refused: return caf::make_error(replicated_error::refused, std::string{text});
    case machine_answer::stale_session: return caf::make_error(replicated_error::stale_session);
    case machine_answer::no_session: return caf::make_error(replicated_error::no_session);
    case machine_answer::not_kept: return caf::make_error(replicated_error::not_kept);
    case machine_answer::unavailable: return caf::make_error(replicated_error::not_done, std::string{text});
    case machine_answer::paused:
    case machine_answer::other_form:
    case machine_answer::not_understood: break;
  }
  return caf::make_error(replicated_error::not_understood);
}

/// Converts the error of a failed request. The replica either rejected the request for its size, or crashed
/// before or after accepting it.
caf::error error_of_failure(const caf::error& reason, request_kind kind) {
  if (reason == caf::sec::invalid_argument) return error_with(replicated_error::too_large, reason.context());
  if (kind != request_kind::write || (reason && reason == service_error::not_handled))
    return caf::make_error(replicated_error::not_done);
  if (reason && reason == service_error::overloaded) return caf::make_error(replicated_error::overloaded);
  return caf::make_error(replicated_error::unknown);
}

replicated_front::when_replied without_form(replicated_front::when_answered callback) {
  return [callback = std::move(callback)](std::string_view reply, std::string_view, at_most staleness,
                                          const caf::error& error) { callback(reply, staleness, error); };
}

}  // namespace

replicated_front::replicated_front(caf::actor_config& config, caf::actor replica, std::string state,
                                   std::shared_ptr<schema_table> schemas)
    : system_actor{config},
      replica_{std::move(replica)},
      state_{std::move(state)},
      schemas_{std::move(schemas)},
      admission_{std::make_unique<admission_control>(2)} {
  seed_ = random_not_zero();
}

replicated_front::~replicated_front() = default;

void replicated_front::speak_of_forms(const state_forms& own, state_forms baseline) {
  baseline_ = std::move(baseline);
  if (!schemas_) return;
  first_agreement_deadline_ = clock().now() + first_agreement_timeout;
  negotiator_ = std::make_unique<schema_negotiator>(*this, own);
}

bool replicated_front::takes(caf::mailbox_element& element) {
  auto& content = element.content();
  if (content.match_elements<deferred_retry_timer>()) {
    is_retry_scheduled_ = false;
    retry_deferred();
  } else if (content.match_elements<schema_notification>()) {
    if (negotiator_) negotiator_->handle(content.get_as<schema_notification>(0).notification);
    retry_deferred();
  } else if (content.match_elements<negotiation_timer>()) {
    if (negotiator_) negotiator_->handle(content.get_as<negotiation_timer>(0));
  } else {
    const auto context = element.mid.is_request() ? errand_of(element.sender, element.mid) : nullptr;
    caller_deadline_ = context ? context->deadline : instant::max();
    return false;
  }
  return true;
}

// -- requests ----------------------------------------------------------------------------------------------

void replicated_front::submit_command(std::size_t kind, const session_key* session, written_message content,
                                      when_replied callback) {
  submit_request({static_cast<std::uint8_t>(request_kind::write), kind,
                  session ? std::optional{*session} : std::nullopt, 0, std::move(content),
                  std::move(callback)});
}

void replicated_front::submit_query(std::size_t kind, const at_most* limit, written_message content,
                                    when_replied callback) {
  const auto access = limit ? request_kind::stale_read : request_kind::read;
  const auto age = limit ? std::max(limit->age, std::chrono::milliseconds{0}).count() : 0;
  submit_request({static_cast<std::uint8_t>(access),
                  kind,
                  {},
                  static_cast<std::uint64_t>(age),
                  std::move(content),
                  std::move(callback)});
}

void replicated_front::submit_command(std::size_t kind, const session_key* session, std::string_view body,
                                      when_answered callback) {
  submit_command(kind, session, written_message{std::string{body}}, without_form(std::move(callback)));
}

void replicated_front::submit_query(std::size_t kind, const at_most* limit, std::string_view body,
                                    when_answered callback) {
  submit_query(kind, limit, written_message{std::string{body}}, without_form(std::move(callback)));
}

std::optional<std::string> replicated_front::payload_of(const pending_request& pending) {
  const auto* layout = pending.content.form;
  const auto agreed = schemas_ && layout ? schemas_->now().agreed : state_forms{};
  const bool is_command = request_kind{pending.access} == request_kind::write;
  const auto* session = pending.session ? &*pending.session : nullptr;
  // The seed is predictable. It is suitable for shuffling, but not for secrets.
  if (is_command) seed_ = seed_ * 6364136223846793005u + 1442695040888963407u;
  if (!agreed && layout && clock().now() < first_agreement_deadline_) return std::nullopt;
  const auto& forms = agreed ? agreed : baseline_;
  std::string_view body = pending.content.body;
  std::string shorter;
  auto seed = seed_;
  if (layout && forms) {
    const auto* agreed_layout =
        (is_command ? forms.command(pending.kind) : forms.query(pending.kind)).message;
    if (!agreed_layout) return std::nullopt;
    if (agreed_layout->text != layout->text && !covers(*agreed_layout, *layout)) {
      if (baseline_) {
        auto truncated = drop_new_fields(*layout, body, *agreed_layout);
        if (!truncated) return std::nullopt;
        shorter = std::move(truncated->bytes);
        seed = dropped_fields_seed;
      } else if (!pending.content.shorten(body, *agreed_layout, shorter)) {
        return std::nullopt;
      }
      body = shorter;
      layout = agreed_layout;
    }
  }
  if (!layout || !agreed)
    return is_command ? make_command(pending.kind, command_time(), seed, session, body)
                      : make_query(pending.kind, body);
  return is_command ? make_command(pending.kind, command_time(), seed, session, layout->text, body)
                    : make_query(pending.kind, layout->text, body);
}

void replicated_front::submit_request(pending_request pending) {
  // The replica judges a short queue better, because it knows how long a write takes without one.
  if (pending.content.is_new_work && pending_.size() >= admission_control::burst_length_min &&
      !admission_->admits(pending_.size(), process_shedding().queue_time, clock().now())) {
    ++process_shedding().refused_requests;
    return pending.callback({}, {}, {}, caf::make_error(replicated_error::overloaded));
  }
  const auto number = ++request_count_;
  pending.deadline = clock().now() + deferral_timeout;
  pending.caller_deadline = std::exchange(caller_deadline_, instant::max());
  pending_.emplace(number, std::move(pending));
  dispatch(number);
}

void replicated_front::dispatch(std::uint64_t number) {
  if (const auto conflict = schemas_ ? schemas_->now().conflict : std::string{}; !conflict.empty())
    return complete(number, {}, {}, {}, caf::make_error(replicated_error::not_done, conflict));
  auto& pending = pending_.at(number);
  auto payload = payload_of(pending);
  if (!schemas_) pending.content.body = {};  // The request is never encoded again.
  if (payload)
    send_to_replica(number, *std::move(payload));
  else
    defer(number);
}

void replicated_front::send_to_replica(std::uint64_t number, std::string payload) {
  const auto& pending = pending_.at(number);
  submit request_to_replica{pending.access, std::move(payload), pending.age_ms, pending.content.is_new_work,
                            pending.caller_deadline};
  if (!state_.empty()) request_to_replica.payload = addressed_to(state_, request_to_replica.payload);
  request(replica_, caf::infinite, std::move(request_to_replica))
      .then(
          [this, number](const submit_result& result) {
            if (auto error = error_of(outcome{result.outcome}))
              complete(number, {}, {}, {}, error);
            else
              handle_reply(number, result.reply, {std::chrono::milliseconds{result.age_ms}});
          },
          [this, number, kind = pending.access](const caf::error& reason) {
            complete(number, {}, {}, {}, error_of_failure(reason, request_kind{kind}));
          });
}

void replicated_front::handle_reply(std::uint64_t number, std::string_view reply, at_most staleness) {
  auto [status, rest] = split_reply(reply);
  if (status == machine_answer::other_form || status == machine_answer::paused) return defer(number);
  std::string_view form;
  if (status == machine_answer::formed_reply) {
    wire_reader in{rest};
    if (!in.get_bytes(form)) status = machine_answer::not_understood;
    rest.remove_prefix(rest.size() - in.left());
  }
  complete(number, rest, form, staleness, error_of(status, rest));
}

void replicated_front::complete(std::uint64_t number, std::string_view reply, std::string_view form,
                                at_most staleness, const caf::error& error) {
  const auto pending = pending_.extract(number);
  admission_->on_served(error == replicated_error::overloaded ? 0 : 1, pending_.size(), clock().now());
  if (!pending.empty()) pending.mapped().callback(reply, form, staleness, error);
}

// -- requests that wait until all members support their fields ---------------------------------------------

void replicated_front::defer(std::uint64_t number) {
  if (!pending_.contains(number)) return;
  deferred_.insert(number);
  if (!std::exchange(is_retry_scheduled_, true))
    delayed_send(this, deferred_retry_interval, deferred_retry_timer{});
}

void replicated_front::retry_deferred() {
  for (const auto number : std::exchange(deferred_, {})) {
    const auto& pending = pending_.at(number);
    if (clock().now() >= pending.deadline)
      complete(
          number, {}, {}, {},
          caf::make_error(replicated_error::not_done,
                          std::string{"the request was not applied: it uses fields that are unknown to nodes "
                                      "with an older program; retry after all nodes are upgraded"}));
    else
      dispatch(number);
  }
}

void replicated_front::on_exit() {
  negotiator_.reset();
  deferred_.clear();
  // Dropping a promise would leave the caller waiting forever.
  for (const auto& [number, pending] : std::exchange(pending_, {}))
    pending.callback({}, {}, {}, error_of_failure({}, request_kind{pending.access}));
  replica_ = nullptr;
}

}  // namespace bulwark::consensus
