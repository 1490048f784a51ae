// SPDX-License-Identifier: BSD-3-Clause
#include "call_parser.hpp"

#include <algorithm>

#include "frontends/json_text.hpp"
#include "frontends/rest/field_binding.hpp"
#include "frontends/url_text.hpp"

namespace bulwark::fronts {

namespace {

constexpr std::size_t idempotency_key_max = 200;
constexpr std::string_view form_media_type = "application/x-www-form-urlencoded";

struct content_type {
  explicit content_type(std::string_view field) : name{ascii_lowercase(trim_blanks(take_until(field, ';')))} {
    while (!field.empty()) {
      auto parameter = trim_blanks(take_until(field, ';'));
      if (ascii_lowercase(take_until(parameter, '=')) == "charset") charset = ascii_lowercase(parameter);
    }
    std::erase(charset, '"');
  }

  /// Clients such as curl and fetch() send JSON under the last two types unless they are told otherwise.
  [[nodiscard]] bool may_be_json() const {
    return name.empty() || name.ends_with("json") || name == "text/plain" || name == form_media_type;
  }

  /// Text in another character set is readable if it keeps to ASCII.
  void require_utf8(std::string_view text) const {
    if (charset.empty() || charset == "utf-8" || charset == "utf8") return;
    if (std::ranges::any_of(text, [](unsigned char byte) { return byte == 0 || byte > 127; }))
      throw unsupported_body{"Content-Type", "this character set is not supported; expected utf-8"};
  }

  std::string name;
  std::string charset;
};

json_value read_body(const http_request& request, const json_value& schema) {
  const auto& body = request.body;
  const auto coding = ascii_lowercase(request.headers.value_of("Content-Encoding"));
  if (!coding.empty() && coding != "identity")
    throw unsupported_body{"Content-Encoding", "a compressed body is not supported; send it uncompressed"};
  const content_type type{request.headers.value_of("Content-Type")};
  const auto* fields = detail::find_member(schema, "properties");
  if (type.name == form_media_type && fields && looks_like_form(body)) {
    const auto decoded = percent_decode(body, true);
    type.require_utf8(decoded);
    if (!is_utf8(decoded)) throw json_mismatch{"the form is not valid UTF-8"};
    return rest::read_form(body, *fields);
  }
  type.require_utf8(body);
  try {
    return read_json(body);
  } catch (const json_mismatch&) {
    if (type.may_be_json()) throw;
    throw unsupported_body{"Content-Type", "this type is not supported; expected application/json or " +
                                               std::string{form_media_type}};
  }
}

bool takes_list(const http_route& route, const std::string& name) {
  return std::ranges::any_of(route.parameters, [&](const http_parameter& parameter) {
    return parameter.name == name && detail::find_member(parameter.schema, "items");
  });
}

}  // namespace

http_call parse_call(const http_request& request, const http_route& route,
                     std::map<std::string, std::string> path, const std::string& identity) {
  if (request.idempotency_key.size() > idempotency_key_max)
    throw json_mismatch{"Idempotency-Key", "expected at most 200 bytes"};
  http_call call{.idempotency_key = request.idempotency_key,
                 .body = {json_value::object{}},
                 .path = std::move(path),
                 .headers = request.headers,
                 .identity = identity,
                 .style = route.style,
                 .scope = route.access.scope};
  if (call.path.contains("key")) call.key = call.path.at("key");
  const bool takes_json = !route.respond || route.request_schema.is.index() != 0;
  if (takes_json && !request.body.empty()) call.body = read_body(request, route.request_schema);
  if (route.respond) std::tie(call.target, call.raw_body) = std::tie(request.target, request.body);
  for (auto& [name, value] : parse_query(request.target)) {
    const bool is_declared = std::ranges::contains(route.query_names, name);
    if (!is_declared && !route.accepts_any_query) throw json_mismatch{name, "there is no such parameter"};
    if (is_declared && call.query.contains(name) && !takes_list(route, name))
      throw json_mismatch{name, "this parameter occurs more than once"};
    call.query[name] = std::move(value);
  }
  return call;
}

}  // namespace bulwark::fronts
