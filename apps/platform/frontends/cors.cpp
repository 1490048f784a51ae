// SPDX-License-Identifier: BSD-3-Clause
#include "cors.hpp"

#include <algorithm>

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
  for (auto& letter : origin) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80")) origin.resize(origin.rfind(':'));
  return origin;
}

}  // namespace

cors_policy::cors_policy(const front_options& options, bool serves_own_pages)
    : serves_own_pages_{serves_own_pages || !options.origins.empty()},
      has_token_{!options.token_file.empty()} {
  for (const auto& origin : options.origins) origins_.push_back(normalized_origin(origin));
}

std::optional<http_headers> cors_policy::admit(request_header& header) const {
  using boost::beast::http::field;
  http_headers fields;
  if (!origins_.empty()) fields.emplace_back("Vary", "Origin");
  if (header.count(field::origin) == 0 || (has_token_ && origins_.empty())) return fields;
  const std::string origin{header[field::origin]}, host{header[field::host]};
  if (origin != "*" && std::ranges::count(origins_, origin) > 0) {
    fields.emplace_back("Access-Control-Allow-Origin", origin);
    fields.emplace_back("Access-Control-Allow-Credentials", "true");
    return fields;
  }
  if (serves_own_pages_ && (origin == "http://" + host || origin == "https://" + host)) return fields;
  if (std::ranges::count(origins_, "*") == 0) return std::nullopt;
  header.erase(field::cookie);
  fields.emplace_back("Access-Control-Allow-Origin", "*");
  return fields;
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
