// SPDX-License-Identifier: BSD-3-Clause
#include "response_rules.hpp"

#include <charconv>
#include <iomanip>
#include <sstream>

#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "frontends/json_text.hpp"
#include "frontends/routing/url_path.hpp"
#include "frontends/unknown_fields.hpp"
#include "frontends/url_text.hpp"
#include "parsed_url.hpp"

namespace bulwark::fronts {

namespace {

std::optional<std::int64_t> unix_seconds_in(std::string_view date) {
  for (const auto* format : {"%a, %d %b %Y %H:%M:%S", "%a, %d-%b-%y %H:%M:%S", "%a %b %e %H:%M:%S %Y"}) {
    std::istringstream input{std::string{date}};
    input.imbue(std::locale::classic());
    if (std::tm parts{}; input >> std::get_time(&parts, format)) return ::timegm(&parts);
  }
  return std::nullopt;
}

/// Resolves a reference by RFC 3986, section 5.2. Throws std::invalid_argument.
parsed_url resolve_location(const parsed_url& base, std::string_view location) {
  auto url =
      percent_encode(take_until(location, '#'), [](unsigned char byte) { return byte > ' ' && byte <= '~'; });
  const auto base_path = base.target.substr(0, base.target.find('?'));
  if (url.starts_with("//")) {
    url.insert(0, base.uses_tls ? "https:" : "http:");
  } else if (url.starts_with('/')) {
    url.insert(0, base.origin());
  } else if (url.empty() || url.starts_with('?')) {
    url.insert(0, base.origin() + (url.empty() ? base.target : base_path));
  } else if (url.find(':') >= url.find_first_of("/?")) {
    url.insert(0, base.origin() + base_path.substr(0, base_path.rfind('/') + 1));
  }
  parsed_url resolved{url};
  const auto path_bytes = resolved.target.find('?');
  if (const auto path = parse_path(resolved.target); path && resolved.target.find("/.") < path_bytes)
    resolved.target.replace(0, path_bytes, spelling_of(*path));
  return resolved;
}

}  // namespace

std::chrono::seconds retry_after(const http_headers& headers) {
  const auto field = headers.value_of("Retry-After");
  if (field.empty()) return {};
  // Some servers send a fraction, which is rounded up.
  if (field.find_first_not_of("0123456789.") == std::string_view::npos) {
    std::uint32_t whole = field.starts_with('.') ? 0 : UINT32_MAX;
    std::from_chars(field.data(), field.data() + field.size(), whole);
    const bool has_fraction = field.find_first_not_of(".0", field.find('.')) != std::string_view::npos;
    return std::chrono::seconds{std::int64_t{whole} + (has_fraction ? 1 : 0)};
  }
  // The server's own clock counts, because it may differ from this one.
  const auto now = unix_seconds_in(headers.value_of("Date")).value_or(unix_ms() / 1000);
  return std::chrono::seconds{unix_seconds_in(field).value_or(now) - now};
}

caf::error error_of_status(const incoming_response& response, const std::string& origin) {
  const auto status = response.status;
  auto text = origin + " responded with status " + std::to_string(status);
  if (const auto delay = retry_after(response.headers); delay.count() > 0)
    text = detail::with_retry_delay(text, delay);
  // Some proxies also send 503 when the server has failed after it got the request.
  if (status == 408 || status == 429 || (status == 503 && !response.headers.value_of("Retry-After").empty()))
    return caf::make_error(service_error::overloaded, text);
  if (status / 100 == 4 || status == 301 || status == 307 || status == 308)
    return caf::make_error(detail::http_error::call_rejected, text);
  return caf::make_error(caf::sec::unexpected_response, text);
}

std::optional<outgoing_request> redirected(outgoing_request request, const incoming_response& response) try {
  const auto status = response.status;
  const auto location = response.headers.value_of("Location");
  const bool only_reads = request.method == "GET" || request.method == "HEAD";
  // 301 and 302 do not say whether a write was executed. As a GET, it could seem to succeed without an
  // effect.
  const bool is_followed =
      status == 303 || status == 307 || status == 308 || (only_reads && (status == 301 || status == 302));
  if (!is_followed || location.empty()) return std::nullopt;
  const parsed_url from{request.url};
  const auto to = resolve_location(from, location);
  if (from.uses_tls && !to.uses_tls) return std::nullopt;
  request.url = to.origin() + to.target;
  if (status == 303) request.body.clear();
  if (status == 303 && !only_reads) request.method = "GET";
  const bool is_same_origin = from.uses_tls == to.uses_tls && from.port == to.port &&
                              ascii_lowercase(from.host) == ascii_lowercase(to.host);
  std::erase_if(request.headers, [&](const auto& header) {
    const auto name = ascii_lowercase(header.first);
    if (name.starts_with("content-") || name == "idempotency-key") return status == 303;
    // Any other header may hold a credential.
    return !is_same_origin && !name.starts_with("accept") && name != "user-agent" && name != "range" &&
           !name.starts_with("if-");
  });
  return request;
} catch (const std::invalid_argument&) {
  return std::nullopt;
}

}  // namespace bulwark::fronts

namespace bulwark {

json_value detail::read_known_fields(const std::string& body, const json_value& schema) {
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
