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
#include "json_text.hpp"
#include "stored_responses.hpp"

namespace bulwark {

namespace {

using json_object = json_value::object;

constexpr std::string_view key_place = "{key}";
constexpr std::size_t idempotency_key_max = 200;

json_value json_word(std::string_view text) { return {std::string{text}}; }

/// Throws json_mismatch.
std::string without_escapes(std::string_view text, bool plus_is_space) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    unsigned char one = text[at] == '+' && plus_is_space ? ' ' : static_cast<unsigned char>(text[at]);
    if (one == '%') {
      const auto digits = text.substr(at + 1, 2);
      if (std::from_chars(digits.data(), digits.data() + digits.size(), one, 16).ptr - digits.data() != 2)
        throw json_mismatch{"the address has a % without two hexadecimal digits"};
      at += 2;
    }
    plain += static_cast<char>(one);
  }
  return plain;
}

/// What stands for {key}, still with its escapes; nothing if it is another path.
std::optional<std::string_view> key_in(std::string_view path, std::string_view pattern) {
  const auto place = pattern.find(key_place);
  if (place == std::string_view::npos)
    return path == pattern ? std::optional{std::string_view{}} : std::nullopt;
  const auto behind = pattern.substr(place + key_place.size());
  if (path.size() <= place + behind.size() || !path.starts_with(pattern.substr(0, place)) ||
      !path.ends_with(behind))
    return std::nullopt;
  const auto key = path.substr(place, path.size() - place - behind.size());
  return key.find('/') == std::string_view::npos ? std::optional{key} : std::nullopt;
}

/// Throws json_mismatch.
http_call taken_apart(const http_request& what, const http_route& route, std::string_view key,
                      std::string_view query) {
  if (what.idempotency_key.size() > idempotency_key_max)
    throw json_mismatch{"Idempotency-Key", "expected at most 200 bytes"};
  http_call call{without_escapes(key, false),
                 what.idempotency_key,
                 {},
                 what.body.empty() ? json_value{json_object{}} : read_json(what.body)};
  while (!query.empty()) {
    const auto pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
    const auto sign = std::min(pair.find('='), pair.size());
    const auto name = without_escapes(pair.substr(0, sign), true);
    if (std::ranges::count(route.query_names, name) == 0)
      throw json_mismatch{name, "there is no such parameter"};
    call.query[name] = without_escapes(pair.substr(std::min(sign + 1, pair.size())), true);
  }
  return call;
}

json_value as_content(json_value schema) {
  return {json_object{{"application/json", {json_object{{"schema", std::move(schema)}}}}}};
}

json_value operation_of(const http_route& one) {
  json_value::list parameters;
  const auto add = [&](std::string_view name, std::string_view where) {
    parameters.push_back({json_object{{"name", json_word(name)},
                                      {"in", json_word(where)},
                                      {"required", {where == "path"}},
                                      {"schema", json_schema<std::string>()}}});
  };
  if (one.path.find(key_place) != std::string::npos) add("key", "path");
  for (const auto& name : one.query_names) add(name, "query");
  if (one.method != "GET") add("Idempotency-Key", "header");
  const auto text = json_schema<std::string>();
  const auto problem = detail::schema_with(
      "object", {{"properties", {json_object{{"outcome", text}, {"error", text}, {"field", text}}}}});
  const auto response = [](std::string_view meaning, const json_value& schema) {
    return json_value{json_object{{"description", json_word(meaning)}, {"content", as_content(schema)}}};
  };
  json_object told{{"parameters", {parameters}},
                   {"responses",
                    {json_object{{"200", response("Done.", one.answer_schema)},
                                 {"4XX", response("Refused: the same request is refused again.", problem)},
                                 {"503", response("Not done: safe to repeat.", problem)},
                                 {"504", response("It may have been done.", problem)}}}}};
  if (one.request_schema.is.index() != 0)
    told.push_back({"requestBody", {json_object{{"content", as_content(one.request_schema)}}}});
  return {std::move(told)};
}

json_value openapi_page(const std::vector<http_route>& all, const std::string& title, bool needs_token) {
  std::map<std::string, json_object> by_path;
  for (const auto& one : all) {
    auto method = one.method;
    for (auto& letter : method) letter = static_cast<char>(letter | 0x20);
    auto& its = by_path[one.path];
    if (std::ranges::count(its, method, &json_member::name) > 0)
      throw std::invalid_argument{one.method + ' ' + one.path + " is offered twice"};
    its.push_back({method, operation_of(one)});
  }
  json_object paths;
  for (auto& [path, its] : by_path) paths.push_back({path, {std::move(its)}});
  json_object page{{"openapi", json_word("3.1.0")},
                   {"info", {json_object{{"title", json_word(title)}, {"version", json_word("1")}}}},
                   {"paths", {std::move(paths)}}};
  if (needs_token) {
    page.push_back(
        {"components", read_json(R"({"securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}})")});
    page.push_back({"security", read_json(R"([{"token": []}])")});
  }
  return {std::move(page)};
}

http_answer told_as(unsigned status, request_outcome outcome, const std::string& why,
                    const std::string& field = {}) {
  json_object told{{"outcome", json_word(to_string(outcome))}, {"error", json_word(why)}};
  if (!field.empty()) told.push_back({"field", json_word(field)});
  return {status, json_text_of({std::move(told)})};
}

}  // namespace

http_routes::http_routes(std::vector<http_route> all, const std::string& title, caf::actor answers,
                         idempotency_options idempotency, bool needs_token)
    : all_{std::move(all)}, answers_{std::move(answers)}, idempotency_{idempotency} {
  if (idempotency.retention <= duration::zero() || idempotency.bytes_max == 0)
    throw std::invalid_argument{"the retention or bytes_max of idempotency keys is not above zero"};
  auto show = [page = openapi_page(all_, title, needs_token)](const http_call&) -> later<json_value> {
    return page;
  };
  all_.push_back({.method = "GET", .path = "/openapi.json", .call = std::move(show)});
}

http_answer http_routes::refusal(unsigned status, const std::string& why, const std::string& field) {
  return told_as(status, request_outcome::refused, why, field);
}

http_answer http_routes::failure(const caf::error& why) {
  const auto outcome = outcome_of(why);
  const unsigned status = outcome == request_outcome::not_done  ? 503
                          : outcome == request_outcome::unknown ? 504
                          : why == job_error::no_such_job       ? 404
                          : why == caf::sec::invalid_argument   ? 400
                                                                : 422;
  return told_as(status, outcome, error_sentence(why));
}

later<http_answer> http_routes::answer(const http_request& what) const {
  const std::string_view target = what.target;
  const auto path = target.substr(0, target.find('?'));
  const auto query = target.substr(std::min(target.size(), path.size() + 1));
  const auto method = what.method == "HEAD" ? "GET" : what.method;
  std::string allowed;
  for (const auto& route : all_) {
    const auto key = key_in(path, route.path);
    if (!key) continue;
    if (route.method != method && route.method != what.method) {
      allowed += (allowed.empty() ? "" : ", ") + route.method;
      continue;
    }
    try {
      auto work = route.call(taken_apart(what, route, *key, query))
                      .then([](const json_value& got) {
                        return http_answer{200, json_text_of(got)};
                      })
                      .otherwise(failure);
      if (what.idempotency_key.empty() || route.method == "GET") return work;
      if (route.takes_idempotency_key && !(route.uses_session && answers_)) return work;
      // An idempotency key belongs to one receiver, such as "/services/pricer".
      const auto receiver = route.path.substr(0, route.path.rfind('/')) + ' ' + without_escapes(*key, false);
      const fronts::begin_once request{
          .key = std::string{path} + ' ' + what.idempotency_key,
          .id = std::to_string(receiver.size()) + ' ' + receiver + what.idempotency_key,
          .route = stable_hash_of(route.method + ' ' + route.path),
          .uses_session = route.uses_session,
          .retention_ms = std::chrono::ceil<std::chrono::milliseconds>(idempotency_.retention).count(),
          .bytes_max = idempotency_.bytes_max};
      if (answers_) return fronts::answer_once(answers_, request, work);
      throw json_mismatch{"Idempotency-Key",
                          "nothing here would keep a repetition from being done; expected none"};
    } catch (const json_mismatch& problem) {
      return refusal(400, problem.what(), problem.field());
    }
  }
  if (allowed.empty())
    return refusal(404, "nothing is offered at this path; GET /openapi.json lists what is");
  auto refused = refusal(405, "expected " + allowed);
  refused.allowed_methods = allowed.find("GET") == std::string::npos ? allowed : allowed + ", HEAD";
  return refused;
}

}  // namespace bulwark
