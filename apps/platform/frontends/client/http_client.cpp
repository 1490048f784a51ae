// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_client.hpp"

#include <mutex>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/shared_function.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/tracing.hpp"
#include "frontends/http_spans.hpp"
#include "frontends/json_text.hpp"
#include "frontends/url_text.hpp"
#include "http_exchange.hpp"
#include "parsed_url.hpp"
#include "response_rules.hpp"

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

/// After status 303, the server has executed the request, whatever becomes of fetching its result.
later<incoming_response> as_result_of_write(const later<incoming_response>& fetch,
                                            const outgoing_request& request) {
  return fetch
      .then([request](const incoming_response& response) -> caf::expected<incoming_response> {
        if (response.status / 100 == 2 || request.accepts_any_status) return response;
        return fronts::error_of_status(response, fronts::parsed_url{request.url}.origin());
      })
      .otherwise([](const caf::error& cause) {
        return caf::make_error(
            service_error::partly_done,
            "the request was executed, but its redirect has failed: " + error_sentence(cause));
      });
}

later<incoming_response> send_and_follow(const std::shared_ptr<fronts::connection_pool>& pool,
                                         std::uint32_t redirects_left, const outgoing_request& request) {
  if (redirects_left == 0) return send_over_network(pool, request);
  const auto follow =
      [=, deadline = steady_now() + request.timeout](incoming_response response) -> later<incoming_response> {
    auto next = fronts::redirected(request, response);
    if (!next) return response;
    next->timeout = std::max<duration>(deadline - steady_now(), duration::zero());
    const auto fetch = send_and_follow(pool, redirects_left - 1, *next);
    return next->method == request.method ? fetch : as_result_of_write(fetch, *next);
  };
  return send_over_network(pool, request).reads_only().then(follow);
}

call_verdict verdict_on_status(const caf::expected<incoming_response>& response) {
  if (!response) return verdict_on(response.error());
  return response->status < 400 ? call_verdict::succeeded
                                : verdict_on(fronts::error_of_status(*response, {}));
}

}  // namespace

http_client::http_client() {
  static const auto& shared = *new http_client{http_client_options{}};
  *this = shared;
}

http_client::http_client(const http_client_options& options)
    : transport_{std::bind_front(send_and_follow, std::make_shared<fronts::connection_pool>(options),
                                 options.redirects_max)} {}

http_client http_client::fake(transport respond) {
  http_client client;
  // If the function is a coroutine, its captures must live as long as each call.
  const auto shared = detail::shared_function<detail::untyped_task(const outgoing_request&)>::of(
      [function = std::move(respond)](const outgoing_request& request) {
        return function(request).untyped();
      });
  client.transport_ = [shared](const outgoing_request& request) {
    return later<incoming_response>{detail::yielding_its_type{}, shared(request)};
  };
  return client;
}

http_client http_client::with_policy(const call_policy& policy) const {
  auto copy = *this;
  copy.policies_.push_back(policy);
  return copy;
}

later<incoming_response> http_client::send(outgoing_request request) const try {
  const fronts::parsed_url url{request.url};
  fronts::complete_headers(request);
  const auto launch = [transmit = transport_, request, url](asking context,
                                                            const later<incoming_response>::taker& callback) {
    const auto remaining = detail::time_for_step(context, request.timeout);
    if (!remaining) return callback(remaining.error());
    context.deadline = context.self->clock().now() + *remaining;
    auto attempt = request;
    attempt.timeout = *remaining;
    const request_tracing::span span{context.trace, request_tracing::span_kind::client};
    context.trace = span.context();
    fronts::add_unless_set(attempt.headers, "traceparent", context.trace.traceparent());
    transmit(attempt).start(
        context, [callback, url, span, method = request.method,
                  accepts_any = request.accepts_any_status](caf::expected<incoming_response> response) {
          const auto status = response ? response->status : 0;
          if (response && status / 100 != 2 && !accepts_any)
            response = fronts::error_of_status(*response, url.origin());
          const auto error = response ? caf::error{} : response.error();
          span.end(span.elapsed(), request_tracing::is_failure(error),
                   [&] { return fronts::client_span_text(method, url, status, error); });
          callback(std::move(response));
        });
  };
  const bool may_change = request.method != "GET" && request.method != "HEAD";
  later<incoming_response> call{launch, may_change};
  for (auto policy = policies_.rbegin(); policy != policies_.rend(); ++policy)
    call = policy->run(call, url.origin(), verdict_on_status);
  return call;
} catch (const std::invalid_argument& problem) {
  return detail::internal_error(std::string{"the HTTP request was not sent: "} + problem.what());
}

later<done> http_client::send_without_answer(const outgoing_request& request) const {
  const auto call = send(request);
  const auto result = call.then([](const incoming_response&) {});
  return call.may_change() ? result : result.reads_only();
}

std::string http_client::json_body(const json_value& value) { return json_text_of(value); }

std::string http_client::escape(std::string_view text) {
  if (text == "." || text == "..") return fronts::percent_encode(text, [](unsigned char) { return false; });
  return fronts::percent_encode(text, fronts::is_unreserved);
}

}  // namespace bulwark
