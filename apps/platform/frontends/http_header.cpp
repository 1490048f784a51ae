// SPDX-License-Identifier: BSD-3-Clause
#include "http_header.hpp"

#include <algorithm>
#include <ctime>
#include <iomanip>
#include <locale>
#include <sstream>

#include "bulwark/cluster/host_header.hpp"
#include "client_errors.hpp"
#include "url_text.hpp"

namespace bulwark::fronts {
namespace {

using header_field = boost::beast::http::field;
using request_header = boost::beast::http::request_header<>;

void rewrite_absolute_target(request_header& header) {
  for (const boost::beast::string_view scheme : {"http://", "https://"}) {
    if (!equal_ignoring_case(header.target().substr(0, scheme.size()), scheme)) continue;
    const std::string rest{header.target().substr(scheme.size())};
    const auto end = std::min(rest.find_first_of("/?"), rest.size());
    header.set(header_field::host, rest.substr(0, end));
    header.target(rest[end] == '/' ? rest.substr(end) : '/' + rest.substr(end));
  }
}

/// A page could reach loopback under its own origin by pointing its DNS name there.
std::optional<http_answer> refuse_dns_rebinding(const request_header& header, const server& listener) {
  // A page can neither pass TLS under its own name nor set Via.
  if (!listener.options.tls_cert.empty() || header.count(header_field::via) > 0) return std::nullopt;
  const std::string_view host = header[header_field::host];
  if (!cluster::may_be_dns_rebinding(host, listener.port) ||
      cluster::is_listed_host(host, listener.options.allowed_hosts))
    return std::nullopt;
  return http_routes::refusal(
      403, "this host name is not allowed; use localhost, or list the name in --http-allowed-hosts", "Host");
}

/// Browsers cannot add headers to an EventSource or a WebSocket.
void take_token_from_query(request_header& header) {
  if (header.method() != boost::beast::http::verb::get || header.count(header_field::authorization) > 0)
    return;
  if (!wants_websocket(header) && !wants_event_source(header)) return;
  const auto token = access_token_in(header.target());
  if (!token.empty() && http_headers{{"Authorization", token}}.validate().empty())
    header.set(header_field::authorization, "Bearer " + token);
}

const std::string& current_date() {
  thread_local std::time_t formatted_at = 0;
  thread_local std::string date;
  if (const auto now = std::time(nullptr); std::exchange(formatted_at, now) != now) {
    std::tm parts{};
    std::ostringstream text;
    text.imbue(std::locale::classic());
    text << std::put_time(::gmtime_r(&now, &parts), "%a, %d %b %Y %H:%M:%S GMT");
    date = text.str();
  }
  return date;
}

}  // namespace

bool wants_websocket(const request_header& header) {
  return equal_ignoring_case(header[header_field::upgrade], "websocket");
}

bool wants_event_source(const request_header& header) {
  return header.method() == boost::beast::http::verb::get && !wants_websocket(header) &&
         header[header_field::accept].find("text/event-stream") != std::string_view::npos;
}

std::optional<http_answer> check_header(request_header& header, const server& listener, bool is_preflight) {
  take_token_from_query(header);
  const auto authorization = header[header_field::authorization];
  constexpr boost::beast::string_view scheme = "Bearer ";
  if (listener.has_token() && !is_preflight) {
    const bool has_bearer_token = equal_ignoring_case(authorization.substr(0, scheme.size()), scheme);
    if (!has_bearer_token || !listener.is_token(authorization.substr(scheme.size())))
      return unauthorized("expected the header \"Authorization: Bearer TOKEN\"", has_bearer_token);
  }
  const bool is_http_1_1 = header.version() >= 11;
  if (const auto hosts = header.count(header_field::host); hosts > 1 || (hosts == 0 && is_http_1_1))
    return http_routes::refusal(400, "expected exactly one Host header", "Host");
  for (const auto* name : {"Authorization", "Content-Encoding", "Idempotency-Key"}) {
    const auto [first, last] = header.equal_range(name);
    if (std::any_of(first, last, [&](const auto& field) { return field.value() != header[name]; }))
      return http_routes::refusal(400, "this header occurs twice with different values", name);
  }
  // Beast ignores other codings, and would take the body for the next request.
  const auto codings = header.count(header_field::transfer_encoding);
  if (codings > 1 ||
      (codings == 1 &&
       !(is_http_1_1 && equal_ignoring_case(header[header_field::transfer_encoding], "chunked"))))
    return http_routes::refusal(400, "this transfer coding is not supported; expected chunked",
                                "Transfer-Encoding");
  rewrite_absolute_target(header);
  return listener.has_token() ? std::nullopt : refuse_dns_rebinding(header, listener);
}

net::response_header header_of(const http_answer& answer, const http_headers& cors_fields) {
  net::response_header header{answer.status};
  const auto add_default = [&](std::string_view name, std::string_view value) {
    if (answer.headers.value_of(name).empty()) header.add(name, value);
  };
  add_default("Date", current_date());
  if (answer.status != 204) add_default("Content-Type", "application/json");
  if (answer.status == 401) add_default("WWW-Authenticate", "Bearer");
  if (answer.status == 405 && http_headers{{"Allow", answer.allowed_methods}}.validate().empty())
    add_default("Allow", answer.allowed_methods);
  if (answer.status == 503) add_default("Retry-After", "1");
  if (answer.trace) add_default("X-Trace-Id", answer.trace.trace_id());
  for (const auto& [name, value] : answer.headers) header.add(name, value);
  for (const auto& [name, value] : cors_fields) header.add(name, value);
  if (!cors_fields.value_of("Access-Control-Allow-Origin").empty()) {
    std::string exposed = "X-Trace-Id, Retry-After";
    for (const auto& [name, value] : answer.headers) exposed.append(", ").append(name);
    header.add("Access-Control-Expose-Headers", exposed);
  }
  return header;
}

}  // namespace bulwark::fronts
