// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/client.hpp"
#include "node_rotation.hpp"
#include "route_request.hpp"

namespace bulwark {

cluster_client::cluster_client(client_options options)
    : nodes_{std::make_shared<detail::node_rotation>(std::move(options))} {}

incoming_response cluster_client::send(const std::string& route, const std::string& body,
                                       const call_options& options) const {
  auto request = fronts::request_for_route({route}, options);
  request.body = body;
  if (!body.empty() && request.headers.value_of("Content-Type").empty())
    request.headers.emplace_back("Content-Type", "application/octet-stream");
  return nodes_->send(route, request, options);
}

void cluster_client::run_untyped(const detail::untyped_call& request, const call_options& options) const {
  auto sent = fronts::request_for_route(request, options);
  const auto response = nodes_->send(request.route, sent, options);
  if (!request.read_answer) return;
  try {
    detail::response_style.apply(
        [&] { request.read_answer(detail::read_known_fields(response.body, *request.answer_schema)); });
  } catch (const json_mismatch& problem) {
    call_failed failure{
        request.route + " has succeeded, but its response does not match its type: " + problem.what(),
        request_outcome::unknown};
    failure.status = response.status;
    failure.idempotency_key = sent.idempotency_key;
    throw std::move(failure);
  }
}

std::string cluster_client::offered_route(std::string_view kind, const std::string& service,
                                          std::string_view message, const std::string* key) {
  auto route = "POST /" + std::string{kind} + '/' + fronts::encoded_segment(service) + '/';
  if (key) route += fronts::encoded_segment(*key) + '/';
  return route + std::string{message};
}

}  // namespace bulwark
