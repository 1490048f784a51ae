// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_routes.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/consensus/workflow_client.hpp"
#include "json_text.hpp"
#include "stored_responses.hpp"

namespace bulwark {

namespace {

using json_object = json_value::object;

constexpr std::string_view key_placeholder = "{key}";
constexpr std::size_t idempotency_key_max = 200;

json_value json_string_value(std::string_view text) { return {std::string{text}}; }

/// Throws json_mismatch.
std::string percent_decode(std::string_view text, bool plus_is_space) {
  std::string decoded;
  for (std::size_t index = 0; index < text.size(); ++index) {
    unsigned char byte = text[index] == '+' && plus_is_space ? ' ' : static_cast<unsigned char>(text[index]);
    if (byte == '%') {
      const auto digits = text.substr(index + 1, 2);
      if (std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr - digits.data() != 2)
        throw json_mismatch{"the URL has a % without two hexadecimal digits"};
      index += 2;
    }
    decoded += static_cast<char>(byte);
  }
  return decoded;
}

/// Returns the path segment that matches {key}, still percent-encoded, or nothing if the path does not match
/// the pattern.
std::optional<std::string_view> key_in(std::string_view path, std::string_view pattern) {
  const auto position = pattern.find(key_placeholder);
  if (position == std::string_view::npos)
    return path == pattern ? std::optional{std::string_view{}} : std::nullopt;
  const auto suffix = pattern.substr(position + key_placeholder.size());
  if (path.size() <= position + suffix.size() || !path.starts_with(pattern.substr(0, position)) ||
      !path.ends_with(suffix))
    return std::nullopt;
  const auto key = path.substr(position, path.size() - position - suffix.size());
  return key.find('/') == std::string_view::npos ? std::optional{key} : std::nullopt;
}

/// Throws json_mismatch.
http_call parse_call(const http_request& request, const http_route& route, std::string_view key,
                     std::string_view query) {
  if (request.idempotency_key.size() > idempotency_key_max)
    throw json_mismatch{"Idempotency-Key", "expected at most 200 bytes"};
  http_call call{percent_decode(key, false),
                 request.idempotency_key,
                 {},
                 request.body.empty() ? json_value{json_object{}} : read_json(request.body)};
  while (!query.empty()) {
    const auto pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
    const auto equals = std::min(pair.find('='), pair.size());
    const auto name = percent_decode(pair.substr(0, equals), true);
    if (std::ranges::count(route.query_names, name) == 0)
      throw json_mismatch{name, "there is no such parameter"};
    call.query[name] = percent_decode(pair.substr(std::min(equals + 1, pair.size())), true);
  }
  return call;
}

json_value as_content(json_value schema) {
  return {json_object{{"application/json", {json_object{{"schema", std::move(schema)}}}}}};
}

json_value operation_of(const http_route& route) {
  json_value::list parameters;
  const auto add = [&](std::string_view name, std::string_view location) {
    parameters.push_back({json_object{{"name", json_string_value(name)},
                                      {"in", json_string_value(location)},
                                      {"required", {location == "path"}},
                                      {"schema", json_schema<std::string>()}}});
  };
  if (route.path.find(key_placeholder) != std::string::npos) add("key", "path");
  for (const auto& name : route.query_names) add(name, "query");
  if (route.method != "GET") add("Idempotency-Key", "header");
  const auto text = json_schema<std::string>();
  const auto error_schema = detail::schema_with(
      "object", {{"properties", {json_object{{"outcome", text}, {"error", text}, {"field", text}}}}});
  const auto response = [](std::string_view meaning, const json_value& schema) {
    return json_value{
        json_object{{"description", json_string_value(meaning)}, {"content", as_content(schema)}}};
  };
  json_object operation{
      {"parameters", {parameters}},
      {"responses",
       {json_object{{"200", response("The request succeeded.", route.answer_schema)},
                    {"4XX", response("The request was rejected. Do not retry it unchanged.", error_schema)},
                    {"503", response("The request was not executed. It is safe to retry.", error_schema)},
                    {"504", response("The request may or may not have been executed.", error_schema)}}}}};
  if (route.request_schema.is.index() != 0)
    operation.push_back({"requestBody", {json_object{{"content", as_content(route.request_schema)}}}});
  return {std::move(operation)};
}

json_value openapi_document(const std::vector<http_route>& routes, const std::string& title,
                            bool needs_token) {
  std::map<std::string, json_object> by_path;
  for (const auto& route : routes) {
    auto method = route.method;
    for (auto& letter : method) letter = static_cast<char>(letter | 0x20);
    auto& operations = by_path[route.path];
    if (std::ranges::count(operations, method, &json_member::name) > 0)
      throw std::invalid_argument{route.method + ' ' + route.path + " is offered twice"};
    operations.push_back({method, operation_of(route)});
  }
  json_object paths;
  for (auto& [path, operations] : by_path) paths.push_back({path, {std::move(operations)}});
  json_object document{
      {"openapi", json_string_value("3.1.0")},
      {"info", {json_object{{"title", json_string_value(title)}, {"version", json_string_value("1")}}}},
      {"paths", {std::move(paths)}}};
  if (needs_token) {
    document.push_back(
        {"components", read_json(R"({"securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}})")});
    document.push_back({"security", read_json(R"([{"token": []}])")});
  }
  return {std::move(document)};
}

unsigned http_status_of(const caf::error& error) {
  const auto outcome = outcome_of(error);
  if (outcome == request_outcome::not_done) return 503;
  if (outcome == request_outcome::unknown) return 504;
  if (error == job_error::no_such_job || error == workflow_error::no_such_workflow) return 404;
  return error == caf::sec::invalid_argument ? 400 : 422;
}

http_answer error_answer(unsigned status, request_outcome outcome, const std::string& reason,
                         const std::string& field = {}) {
  json_object body{{"outcome", json_string_value(to_string(outcome))}, {"error", json_string_value(reason)}};
  if (!field.empty()) body.push_back({"field", json_string_value(field)});
  return {status, json_text_of({std::move(body)})};
}

}  // namespace

http_routes::http_routes(std::vector<http_route> routes, const std::string& title, caf::actor answers,
                         idempotency_options idempotency, bool needs_token)
    : routes_{std::move(routes)}, answers_{std::move(answers)}, idempotency_{idempotency} {
  if (idempotency.retention <= duration::zero() || idempotency.bytes_max == 0)
    throw std::invalid_argument{"the retention and bytes_max of idempotency keys must be greater than zero"};
  auto show = [document = openapi_document(routes_, title, needs_token)](
                  const http_call&) -> later<json_value> { return document; };
  routes_.push_back({.method = "GET", .path = "/openapi.json", .call = std::move(show)});
}

http_answer http_routes::refusal(unsigned status, const std::string& reason, const std::string& field) {
  return error_answer(status, request_outcome::refused, reason, field);
}

http_answer http_routes::failure(const caf::error& error) {
  return error_answer(http_status_of(error), outcome_of(error), error_sentence(error));
}

later<http_answer> http_routes::answer(const http_request& request) const {
  const std::string_view target = request.target;
  const auto path = target.substr(0, target.find('?'));
  const auto query = target.substr(std::min(target.size(), path.size() + 1));
  const auto method = request.method == "HEAD" ? "GET" : request.method;
  std::string allowed;
  for (const auto& route : routes_) {
    const auto key = key_in(path, route.path);
    if (!key) continue;
    if (route.method != method && route.method != request.method) {
      allowed += (allowed.empty() ? "" : ", ") + route.method;
      continue;
    }
    try {
      auto work = route.call(parse_call(request, route, *key, query))
                      .then([](const json_value& result) {
                        return http_answer{200, json_text_of(result)};
                      })
                      .otherwise(failure);
      if (request.idempotency_key.empty() || route.method == "GET") return work;
      if (route.takes_idempotency_key && !(route.uses_session && answers_)) return work;
      // An idempotency key belongs to one receiver, such as "/services/pricer".
      const auto receiver = route.path.substr(0, route.path.rfind('/')) + ' ' + percent_decode(*key, false);
      const fronts::begin_once begin{
          .key = std::string{path} + ' ' + request.idempotency_key,
          .id = std::to_string(receiver.size()) + ' ' + receiver + request.idempotency_key,
          .route = stable_hash_of(route.method + ' ' + route.path),
          .uses_session = route.uses_session,
          .retention_ms = std::chrono::ceil<std::chrono::milliseconds>(idempotency_.retention).count(),
          .bytes_max = idempotency_.bytes_max};
      if (answers_) return fronts::answer_once(answers_, begin, work);
      throw json_mismatch{"Idempotency-Key", "this route cannot deduplicate requests; omit the header"};
    } catch (const json_mismatch& error) {
      return refusal(400, error.what(), error.field());
    }
  }
  if (allowed.empty()) return refusal(404, "no route matches this path; GET /openapi.json lists the routes");
  auto refused = refusal(405, "expected " + allowed);
  refused.allowed_methods = allowed.find("GET") == std::string::npos ? allowed : allowed + ", HEAD";
  return refused;
}

}  // namespace bulwark
