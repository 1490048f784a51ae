// SPDX-License-Identifier: BSD-3-Clause
#include "openapi.hpp"

#include <set>

#include "json_text.hpp"
#include "url_text.hpp"

namespace bulwark::fronts {

namespace {

using json_object = json_value::object;

json_value json_string_value(std::string_view text) { return {std::string{text}}; }

json_value as_content(const json_value& schema, const std::string& media_type = "application/json") {
  json_object description;
  if (schema.is.index() != 0) description.push_back({"schema", schema});
  return {json_object{{media_type, {description}}}};
}

json_value parameters_of(const http_route& route) {
  auto parameters = route.parameters;
  const auto add_string = [&](const std::string& name, const std::string& location) {
    const auto is_same = [&](const http_parameter& known) {
      return known.name == name && known.location == location;
    };
    if (std::ranges::none_of(parameters, is_same))
      parameters.push_back({name, location, json_schema<std::string>()});
  };
  for (const auto& name : placeholders_in(route.path)) add_string(name, "path");
  for (const auto& name : route.query_names) add_string(name, "query");
  if (route.method != "GET") add_string("Idempotency-Key", "header");
  json_value::list described;
  for (const auto& [name, location, schema] : parameters)
    described.push_back({json_object{
        {"name", {name}}, {"in", {location}}, {"required", {location == "path"}}, {"schema", schema}}});
  return {std::move(described)};
}

json_object operation_of(const http_route& route) {
  const auto text = json_schema<std::string>();
  const auto error_schema = detail::schema_with(
      "object", {{"properties",
                  {json_object{{"outcome", text}, {"error", text}, {"field", text}, {"trace_id", text}}}}});
  const auto error = [&](std::string_view meaning) {
    return json_value{
        json_object{{"description", json_string_value(meaning)}, {"content", as_content(error_schema)}}};
  };
  json_object success{{"description", json_string_value("The request succeeded.")}};
  if (route.status != 204) success.push_back({"content", as_content(route.answer_schema, route.media_type)});
  json_object responses{
      {std::to_string(route.status), {success}},
      {"4XX", error("The request was rejected. Do not retry it unchanged.")},
      {"5XX", error("The server has failed. The outcome says whether the request was executed.")},
      {"503", error("The request was not executed. It is safe to retry.")},
      {"504", error("The request may or may not have been executed.")}};
  if (!route.policies.empty())
    responses.push_back({"429", error("A rate limit is reached. Retry after the time in Retry-After.")});
  json_object operation{{"parameters", parameters_of(route)}, {"responses", {responses}}};
  if (route.request_schema.is.index() != 0)
    operation.push_back({"requestBody", {json_object{{"content", as_content(route.request_schema)}}}});
  if (route.streams_body) {
    const json_value any_bytes{json_object{}};
    operation.push_back(
        {"requestBody",
         {json_object{{"content", {json_object{{"*/*", any_bytes}, {"multipart/form-data", any_bytes}}}}}}});
  }
  return operation;
}

/// OpenAPI knows eight methods, so any other is described in an extension.
std::string operation_name(std::string method) {
  static const std::set<std::string> known{"get",     "put",  "post",  "delete",
                                           "options", "head", "patch", "trace"};
  for (auto& letter : method) letter = static_cast<char>(letter | 0x20);
  return known.contains(method) ? method : "x-" + method;
}

}  // namespace

json_value openapi_document(const std::vector<http_route>& routes, const std::string& title, bool needs_token,
                            bool authenticates) {
  std::map<std::string, json_object> by_path;
  for (const auto& route : routes) {
    const auto name = operation_name(route.method);
    auto& operations = by_path[route.path];
    auto operation = operation_of(route);
    if (route.is_anonymous && !needs_token) operation.push_back({"security", {json_value::list{}}});
    operations.push_back({name, {std::move(operation)}});
  }
  json_object paths;
  // OpenAPI cannot express a parameter that spans several segments.
  for (auto& [path, operations] : by_path)
    if (!matches_any_rest(path)) paths.push_back({path, {std::move(operations)}});
  json_object document{
      {"openapi", json_string_value("3.1.0")},
      {"info", {json_object{{"title", json_string_value(title)}, {"version", json_string_value("1")}}}},
      {"paths", {std::move(paths)}}};
  if (needs_token || authenticates) {
    document.push_back(
        {"components", read_json(R"({"securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}})")});
    document.push_back({"security", read_json(R"([{"token": []}])")});
  }
  return {std::move(document)};
}

}  // namespace bulwark::fronts
