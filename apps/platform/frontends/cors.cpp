// SPDX-License-Identifier: BSD-3-Clause
#include "cors.hpp"

#include <algorithm>

#include "url_text.hpp"

namespace bulwark::fronts {

namespace {

/// Spells an origin as browsers do.
std::string normalized_origin(std::string origin) {
  if (origin == "*") return origin;
  if (origin.ends_with('/')) origin.pop_back();
  const auto scheme_end = origin.find("://");
  if (scheme_end == std::string::npos || origin.find_first_of("/*?#@ ", scheme_end + 3) != std::string::npos)
    throw std::invalid_argument{
        "\"" + origin + "\" is not an origin; expected * or a scheme and a host, as in https://shop.example"};
  origin = ascii_lowercase(origin);
  if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80")) origin.resize(origin.rfind(':'));
  return origin;
}

}  // namespace

cors_policy::cors_policy(const front_options& options, bool serves_own_pages)
    : serves_own_pages_{serves_own_pages || !options.origins.empty()},
      has_token_{!options.token_file.empty()},
      uses_tls_{!options.tls_cert.empty()} {
  for (const auto& origin : options.origins) origins_.push_back(normalized_origin(origin));
}

std::optional<http_headers> cors_policy::admit(request_header& header) const {
  using boost::beast::http::field;
  http_headers fields;
  if (!origins_.empty()) fields.emplace_back("Vary", "Origin");
  if (header.count(field::origin) == 0 || (has_token_ && origins_.empty())) return fields;
  const std::string origin{header[field::origin]}, host{header[field::host]};
  if (origin != "*" && std::ranges::contains(origins_, origin)) {
    fields.emplace_back("Access-Control-Allow-Origin", origin);
    fields.emplace_back("Access-Control-Allow-Credentials", "true");
    return fields;
  }
  // Without TLS of its own, the frontend may be behind a proxy that has it.
  const bool is_secure = uses_tls_ || header["X-Forwarded-Proto"].starts_with("https");
  if (serves_own_pages_ && ((origin == "http://" + host && !is_secure) || origin == "https://" + host))
    return fields;
  if (!std::ranges::contains(origins_, "*")) return std::nullopt;
  header.erase(field::cookie);
  fields.emplace_back("Access-Control-Allow-Origin", "*");
  return fields;
}

http_headers cors_policy::fields_for_unparsed(request_header header, std::string_view text) const {
  if (origins_.empty()) return {};
  while (text.contains('\n')) {
    auto line = take_until(text, '\n');
    if (ascii_lowercase(take_until(line, ':')) != "origin") continue;
    header.set(boost::beast::http::field::origin, std::string{trim_blanks(take_until(line, '\r'))});
  }
  if (header.count(boost::beast::http::field::origin) > 0) return admit(header).value_or(http_headers{});
  return {{"Access-Control-Allow-Origin", "*"}};  // The origin may come later, and the refusal is no secret.
}

std::optional<http_answer> cors_policy::answer_preflight(const request_header& header) const {
  using boost::beast::http::field;
  const std::string method{header[field::access_control_request_method]};
  if (origins_.empty() || header.method() != boost::beast::http::verb::options || method.empty())
    return std::nullopt;
  // The parser has rejected control characters, so the values are safe to repeat.
  return http_answer{.status = 204,
                     .headers = {{"Access-Control-Allow-Methods", method},
                                 {"Access-Control-Allow-Headers",
                                  std::string{header[field::access_control_request_headers]}},
                                 {"Access-Control-Max-Age", "600"}}};
}

}  // namespace bulwark::fronts
