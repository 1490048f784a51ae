// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_client.hpp"

#include <boost/algorithm/hex.hpp>
#include <mutex>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/tracing.hpp"
#include "frontends/json_text.hpp"
#include "frontends/unknown_fields.hpp"
#include "http_exchange.hpp"
#include "parsed_url.hpp"

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::incoming_response)

namespace bulwark {

namespace {

/// Lets the event loop answer an actor only while that actor waits, and so while its actor system exists.
struct reply_slot {
  void set(letter waiting) {
    const std::lock_guard guard{mutex};
    std::swap(request, waiting);
  }

  void answer(caf::expected<incoming_response> result) {
    const std::lock_guard guard{mutex};
    answer_letter(std::exchange(request, {}),
                  result ? caf::make_message(std::move(*result)) : caf::make_message(result.error()));
  }

  std::recursive_mutex mutex;  ///< Answering may run the actor, which then clears the slot.
  letter request;
};

later<incoming_response> send_over_network(const std::shared_ptr<fronts::connection_pool>& pool,
                                           const outgoing_request& request) {
  return later<incoming_response>{[pool, request](const asking& context,
                                                  const later<incoming_response>::taker& callback) {
    if (has_virtual_time(context.self->home_system()))
      return callback(caf::make_error(
          detail::http_error::call_rejected,
          std::string{"a test in virtual time cannot use the network; use http_client::fake()"}));
    const auto slot = std::make_shared<reply_slot>();
    const std::shared_ptr<void> is_waiting{nullptr, [slot](void*) { slot->set({}); }};
    const auto relay =
        make_relay(context.self->home_system(), [slot](letter waiting) { slot->set(std::move(waiting)); });
    // The exchange applies the timeout, because only it knows whether the request was sent.
    ask<incoming_response>(relay, request.timeout + std::chrono::seconds{5}, true)
        .start(context.self, [callback, is_waiting](caf::expected<incoming_response> result) {
          callback(std::move(result));
        });
    fronts::start_exchange(
        pool, request, [slot](caf::expected<incoming_response> result) { slot->answer(std::move(result)); });
  }};
}

caf::error error_of_status(const incoming_response& response, const std::string& origin) {
  const auto status = response.status;
  const auto text = origin + " responded with status " + std::to_string(status);
  // Some proxies also send 503 when the server has failed after it got the request.
  if (status == 408 || status == 429 || (status == 503 && !response.headers.value_of("Retry-After").empty()))
    return caf::make_error(service_error::overloaded, text);
  if (status / 100 == 4 || status == 301 || status == 307 || status == 308)
    return caf::make_error(detail::http_error::call_rejected, text);
  return caf::make_error(caf::sec::unexpected_response, text);
}

void add_unless_set(http_headers& headers, const std::string& name, const std::string& value) {
  if (!value.empty() && headers.value_of(name).empty()) headers.emplace_back(name, value);
}

}  // namespace

http_client::http_client() {
  static const auto& shared = *new http_client{http_client_options{}};
  *this = shared;
}

http_client::http_client(const http_client_options& options)
    : transport_{std::bind_front(send_over_network, std::make_shared<fronts::connection_pool>(options))} {}

http_client http_client::fake(transport respond) {
  http_client client;
  client.transport_ = std::move(respond);
  return client;
}

later<incoming_response> http_client::send(outgoing_request request) const try {
  const auto origin = fronts::parsed_url{request.url}.origin();
  add_unless_set(request.headers, "User-Agent", "bulwark");
  add_unless_set(request.headers, "Idempotency-Key", request.idempotency_key);
  if (!request.body.empty()) add_unless_set(request.headers, "Content-Type", "application/json");
  if (!detail::is_http_token(request.method)) throw std::invalid_argument{"the method is invalid"};
  if (const auto problem = request.headers.validate(); !problem.empty()) throw std::invalid_argument{problem};
  const auto launch = [transmit = transport_, request, origin](
                          asking context, const later<incoming_response>::taker& callback) {
    const auto remaining = detail::time_for_step(context, request.timeout);
    if (!remaining) return callback(remaining.error());
    context.deadline = context.self->clock().now() + *remaining;
    auto attempt = request;
    attempt.timeout = *remaining;
    add_unless_set(attempt.headers, "traceparent", context.trace.traceparent());
    transmit(attempt).start(context, [callback, origin, accepts_any = request.accepts_any_status](
                                         caf::expected<incoming_response> response) {
      if (response && response->status / 100 != 2 && !accepts_any)
        return callback(error_of_status(*response, origin));
      callback(std::move(response));
    });
  };
  const bool may_change = request.method != "GET" && request.method != "HEAD";
  return request_tracing::in_span(request.method + ' ' + origin, later<incoming_response>{launch, may_change},
                                  request_tracing::span_kind::client);
} catch (const std::invalid_argument& problem) {
  return caf::make_error(caf::sec::invalid_argument,
                         std::string{"the HTTP request was not sent: "} + problem.what());
}

later<done> http_client::send_without_answer(const outgoing_request& request) const {
  const auto call = send(request);
  const auto result = call.then([](const incoming_response&) {});
  return call.may_change() ? result : result.reads_only();
}

std::string http_client::json_body(const json_value& value) { return json_text_of(value); }

std::string http_client::escape(std::string_view text) {
  std::string escaped;
  for (const unsigned char byte : text) {
    if ((byte < 128 && std::isalnum(byte) != 0) || byte == '-' || byte == '_' || byte == '.' || byte == '~') {
      escaped += static_cast<char>(byte);
    } else {
      boost::algorithm::hex(&byte, &byte + 1, std::back_inserter(escaped += '%'));
    }
  }
  return escaped;
}

json_value http_client::read_known_fields(const std::string& body, const json_value& schema) {
  json_value value;
  try {
    value = read_json(body);
  } catch (const json_mismatch&) {
    throw json_mismatch{
        "it is not valid JSON"};  // The parser's message quotes the body, which may hold a secret.
  }
  drop_unknown_fields(value, &schema);
  return value;
}

}  // namespace bulwark
