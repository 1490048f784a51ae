// SPDX-License-Identifier: BSD-3-Clause
#include "http_spans.hpp"

#include <algorithm>

#include "bulwark/actors/tracing.hpp"
#include "url_text.hpp"

namespace bulwark::fronts {

namespace {

using request_tracing::span_text;

void add_attribute(span_text& text, const char* key, const auto& value) {
  auto& attribute = text.attributes.emplace_back();
  attribute.key = key;
  attribute.value = value;
}

void add_method_and_status(span_text& text, const std::string& method, unsigned status) {
  constexpr std::array known{"CONNECT", "DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT", "TRACE"};
  const bool is_known = std::ranges::contains(known, method);
  add_attribute(text, "http.request.method", is_known ? method : "_OTHER");
  if (!is_known) add_attribute(text, "http.request.method_original", method);
  if (status != 0) add_attribute(text, "http.response.status_code", std::int64_t{status});
}

std::string redacted_path(std::string_view pattern) {
  std::string path{take_until(pattern, '{')};
  while (!pattern.empty()) {
    take_until(pattern, '}');
    path.append("REDACTED").append(take_until(pattern, '{'));
  }
  return path;
}

}  // namespace

span_text server_span_text(const served_request& request, unsigned status, const std::string& error) {
  const auto& route = *request.route;
  const auto method = request.is_head ? "HEAD" : route.method;
  span_text text{method + ' ' + route.path, "status " + std::to_string(status)};
  text.attributes = {{"http.route", route.path},
                     {"url.path", redacted_path(route.path)},
                     {"url.scheme", request.uses_tls ? "https" : "http"}};
  add_method_and_status(text, method, status);
  if (status < 500) return text;
  text.error = error.empty() ? text.detail : error;
  add_attribute(text, "error.type", std::to_string(status));
  return text;
}

span_text client_span_text(const std::string& method, const parsed_url& url, unsigned status,
                           const caf::error& error) {
  auto text = request_tracing::describe_outcome(method + ' ' + url.origin(), error);
  text.attributes = {{"server.address", url.host},
                     {"server.port", std::int64_t{std::stoi(url.port)}},
                     {"url.full", url.origin() + "/REDACTED"}};
  add_method_and_status(text, method, status);
  if (status >= 400) add_attribute(text, "error.type", std::to_string(status));
  if (status == 0)
    add_attribute(text, "error.type", error == caf::sec::request_timeout ? "timeout" : "_OTHER");
  return text;
}

}  // namespace bulwark::fronts
