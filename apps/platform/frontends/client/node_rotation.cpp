// SPDX-License-Identifier: BSD-3-Clause
#include "node_rotation.hpp"

#include <future>
#include <thread>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "call_retries.hpp"
#include "frontends/json_text.hpp"
#include "http_exchange.hpp"
#include "response_rules.hpp"

namespace bulwark::detail {

namespace {

constexpr duration longest_call = std::chrono::hours{24 * 365};

json_value error_body_of(const incoming_response& response) try {
  return read_json(response.body);
} catch (const json_mismatch&) {
  return {};  // A proxy has sent a page of its own.
}

request_outcome outcome_of_response(const incoming_response& response, const json_value& body) {
  const auto told = text_member(body, "outcome");
  if (told == "unknown") return request_outcome::unknown;
  if (told == "not_done" || response.status == 408 || response.status == 429)
    return request_outcome::not_done;
  if (told == "refused") return request_outcome::refused;
  return outcome_of(fronts::error_of_status(response, {}));
}

/// Describes one attempt.
call_failed failure_of(const std::string& route, const std::string& url,
                       const caf::expected<incoming_response>& response) {
  if (!response)
    return {route + " has failed: " + error_sentence(response.error()), outcome_of(response.error())};
  const auto body = error_body_of(*response);
  const auto reason = text_member(body, "error");
  call_failed failure{route + " has failed: " + fronts::parsed_url{url}.origin() + " responded with status " +
                          std::to_string(response->status) + (reason.empty() ? "" : ": " + reason),
                      outcome_of_response(*response, body)};
  failure.status = response->status;
  failure.reason = reason;
  failure.field = text_member(body, "field");
  failure.trace_id = text_member(body, "trace_id");
  if (failure.trace_id.empty()) failure.trace_id = response->headers.value_of("X-Trace-Id");
  return failure;
}

std::string idempotency_key_for(const outgoing_request& request, const call_options& options) {
  if (!options.headers.value_of("Idempotency-Key").empty())
    throw std::invalid_argument{"set call_options::idempotency_key instead of the header"};
  if (request.method == "GET" || request.method == "HEAD") return {};
  if (!options.idempotency_key.empty()) return options.idempotency_key;
  return std::to_string(random_bits()) + '-' + std::to_string(random_bits());
}

}  // namespace

node_rotation::node_rotation(client_options options)
    : options_{std::move(options)},
      connections_{std::make_shared<fronts::connection_pool>(options_.http)},
      current_{options_.urls.empty() ? 0 : random_bits() % options_.urls.size()} {
  if (options_.urls.empty())
    throw std::invalid_argument{"a cluster_client needs the URL of at least one node"};
  if (options_.timeout <= duration::zero() || options_.attempt_timeout <= duration::zero())
    throw std::invalid_argument{"the timeouts of a cluster_client must be above zero"};
  for (auto& url : options_.urls) {
    if (fronts::parsed_url{url}.target.find('?') != std::string::npos)
      throw std::invalid_argument{"the URL of a node cannot have a query"};
    if (url.ends_with('/')) url.pop_back();
  }
}

incoming_response node_rotation::send(const std::string& route, outgoing_request& request,
                                      const call_options& options) {
  const auto key = idempotency_key_for(request, options);
  request.idempotency_key = key;
  const auto timeout = options.timeout > duration::zero() ? options.timeout : options_.timeout;
  const auto deadline = steady_now() + std::min(timeout, longest_call);
  auto attempt_timeout = std::min(options_.attempt_timeout, longest_call);
  fronts::call_retries retries{options_.urls.size(), !key.empty()};
  for (auto node = current_.load();;) {
    request.timeout = std::min<duration>(attempt_timeout, deadline - steady_now());
    auto response = attempt(node, request);
    if (response && response->status / 100 == 2) return std::move(*response);
    auto failure = failure_of(route, options_.urls[node], response);
    if (!response && response.error() == caf::sec::request_timeout)
      attempt_timeout = std::min(2 * attempt_timeout, longest_call);
    const auto pause = response ? fronts::retry_after(response->headers) : std::chrono::seconds{};
    const fronts::failed_attempt report{failure.outcome, failure.status,
                                        std::clamp<std::chrono::seconds>(pause, {}, std::chrono::hours{24}),
                                        !response && response.error() == caf::sec::unexpected_response};
    if (fronts::call_retries::blames_node(report)) {
      auto failed = std::exchange(node, (node + 1) % options_.urls.size());
      current_.compare_exchange_strong(failed, node);  // Another thread may have moved on already.
    }
    const auto delay =
        retries.on_failure(report, deadline - steady_now(), random_stream{random_bits()}.next01());
    if (!delay) {
      failure.outcome = retries.outcome();
      failure.idempotency_key = key;
      throw std::move(failure);
    }
    std::this_thread::sleep_for(*delay);
  }
}

caf::expected<incoming_response> node_rotation::attempt(std::size_t node, outgoing_request request) const {
  request.url.insert(0, options_.urls[node]);
  auto token = options_.token;
  try {
    if (options_.current_token) token = options_.current_token();
  } catch (const std::exception& problem) {
    return caf::make_error(caf::sec::invalid_argument,
                           std::string{"current_token has thrown: "} + problem.what());
  }
  if (!token.empty() && request.headers.value_of("Authorization").empty())
    request.headers.emplace_back("Authorization", "Bearer " + token);
  fronts::complete_headers(request);
  const auto result = std::make_shared<std::promise<caf::expected<incoming_response>>>();
  auto response = result->get_future();
  fronts::start_exchange(connections_, request, [result](caf::expected<incoming_response> outcome) {
    result->set_value(std::move(outcome));
  });
  return response.get();
}

}  // namespace bulwark::detail
