// SPDX-License-Identifier: BSD-3-Clause
#include "http_header.hpp"

#include <algorithm>
#include <ctime>
#include <iomanip>
#include <locale>
#include <sstream>

#include "bulwark/cluster/host_header.hpp"

namespace bulwark::fronts {
namespace {

using boost::beast::iequals;
using header_field = boost::beast::http::field;
using request_header = boost::beast::http::request_header<>;

void rewrite_absolute_target(request_header& header) {
  for (const boost::beast::string_view scheme : {"http://", "https://"}) {
    if (!iequals(header.target().substr(0, scheme.size()), scheme)) continue;
    const std::string rest{header.target().substr(scheme.size())};
    const auto end = std::min(rest.find_first_of("/?"), rest.size());
    header.set(header_field::host, rest.substr(0, end));
    header.target(rest[end] == '/' ? rest.substr(end) : '/' + rest.substr(end));
  }
}

/// Any page that is open in a browser on this machine could send to loopback.
std::optional<http_answer> refuse_web_page(const request_header& header, const server& listener) {
  if (header.count(header_field::origin) > 0)
    return http_routes::refusal(
        403, "this frontend does not serve web pages, and the request has an Origin header");
  // A page can neither pass TLS under its own name nor set Via.
  if (!listener.options.tls_cert.empty() || header.count(header_field::via) > 0) return std::nullopt;
  const std::string_view host = header[header_field::host];
  if (!cluster::may_be_dns_rebinding(host, listener.port) ||
      cluster::is_listed_host(host, listener.options.allowed_hosts))
    return std::nullopt;
  return http_routes::refusal(
      403, "this host name is not allowed; use localhost, or list the name in --http-allowed-hosts", "Host");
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

std::optional<http_answer> check_header(request_header& header, const server& listener) {
  const auto authorization = header[header_field::authorization];
  constexpr boost::beast::string_view scheme = "Bearer ";
  if (listener.has_token() && !(iequals(authorization.substr(0, scheme.size()), scheme) &&
                                listener.is_token(authorization.substr(scheme.size()))))
    return http_routes::refusal(401, "expected the header \"Authorization: Bearer TOKEN\"");
  const bool is_http_1_1 = header.version() >= 11;
  if (const auto hosts = header.count(header_field::host); hosts > 1 || (hosts == 0 && is_http_1_1))
    return http_routes::refusal(400, "expected exactly one Host header", "Host");
  // Beast ignores other codings, and would take the body for the next request.
  const auto codings = header.count(header_field::transfer_encoding);
  if (codings > 1 ||
      (codings == 1 && !(is_http_1_1 && iequals(header[header_field::transfer_encoding], "chunked"))))
    return http_routes::refusal(400, "this transfer coding is not supported; expected chunked",
                                "Transfer-Encoding");
  rewrite_absolute_target(header);
  return listener.has_token() ? std::nullopt : refuse_web_page(header, listener);
}

net::response_header header_of(const http_answer& answer, bool keeps_alive) {
  net::response_header header{answer.status};
  header.add("Date", current_date());
  header.add("Content-Type", "application/json");
  header.add("Content-Length", std::to_string(answer.body.size()));
  if (answer.status == 401) header.add("WWW-Authenticate", "Bearer");
  if (answer.status == 405) header.add("Allow", answer.allowed_methods);
  if (answer.status == 503) header.add("Retry-After", "1");
  header.add("Connection", keeps_alive ? "keep-alive" : "close");
  return header;
}

}  // namespace bulwark::fronts
