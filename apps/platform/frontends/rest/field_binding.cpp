// SPDX-License-Identifier: BSD-3-Clause
#include "field_binding.hpp"

#include <algorithm>
#include <boost/algorithm/string/join.hpp>

#include "frontends/url_text.hpp"

namespace bulwark::rest {

namespace {

using detail::find_member;

const json_value& without_null(const json_value& schema) {
  const auto* choices = find_member(schema, "anyOf");
  return choices ? std::get<json_value::list>(choices->is).at(0) : schema;
}

bool has_type(const json_value& schema, std::string_view wanted) {
  const auto* type = find_member(without_null(schema), "type");
  const auto* name = type ? std::get_if<std::string>(&type->is) : nullptr;
  return name && *name == wanted;
}

bool fits_into_text(const json_value& schema) {
  const auto* items = find_member(schema, "items");
  const auto& element = items ? *items : schema;
  return !has_type(element, "object") && !has_type(element, "array") && !find_member(element, "oneOf");
}

json_value value_from_text(const std::string& text, const json_value& schema) {
  if (has_type(schema, "string")) return {text};
  return detail::scalar_from_text(text);
}

/// A browser sends "on" for a checked box, and no text for an input that was left empty.
json_value value_from_form(const std::string& text, const json_value& schema) {
  if (has_type(schema, "boolean")) {
    if (text == "on" || text == "1" || text == "yes") return {true};
    if (text == "off" || text == "0" || text == "no") return {false};
  }
  const auto& type = without_null(schema);
  const bool is_free_text =
      has_type(type, "string") && !find_member(type, "enum") && !find_member(type, "format");
  if (text.empty() && !is_free_text) return {};
  return value_from_text(text, schema);
}

json_value field_from_texts(const std::string& field, const std::vector<std::string>& texts,
                            const json_value& schema, decltype(value_from_text)* convert) {
  if (const auto* items = find_member(without_null(schema), "items")) {
    json_value::list elements;
    for (const auto& text : texts) elements.push_back(convert(text, *items));
    return {std::move(elements)};
  }
  if (texts.size() > 1) throw json_mismatch{field, "this parameter occurs more than once"};
  return convert(texts.front(), schema);
}

std::vector<std::string> texts_of(const http_parameter& source, const http_call& call) {
  if (source.location == "path") return {call.path.at(source.name)};
  if (source.location == "identity") return {call.identity};
  std::vector<std::string> texts;
  if (source.location == "header") {
    for (const auto& [name, value] : call.headers)
      if (!value.empty() && fronts::equal_ignoring_case(name, source.name)) texts.push_back(value);
    if (texts.size() > 1 && !find_member(source.schema, "items")) return {boost::join(texts, ", ")};
  } else if (call.query.contains(source.name)) {
    for (const auto& [name, value] : fronts::parse_query(call.target))
      if (name == source.name) texts.push_back(value);
  }
  return texts;
}

}  // namespace

field_sources plan_binding(field_sources sources, const json_value& message_schema, http_route& route) {
  const bool has_body = route.method != "GET" && route.method != "DELETE" && route.method != "HEAD";
  const auto* properties = find_member(message_schema, "properties");
  for (const auto& [field, source] : sources)
    if (!properties || !find_member(*properties, field))
      throw std::invalid_argument{"its message has no field \"" + field + '"'};
  if (!properties) {
    if (!has_body && message_schema.is.index() != 0)
      throw std::invalid_argument{"its message must be a struct, because the request has no body"};
    route.request_schema = message_schema;
    return sources;
  }
  const auto placeholders = fronts::placeholders_in(route.path);
  json_value::object body_fields;
  for (const auto& [field, schema] : std::get<json_value::object>(properties->is)) {
    if (std::ranges::contains(placeholders, field))
      sources.try_emplace(field, http_parameter{field, "path", {}});
    if (!has_body) sources.try_emplace(field, http_parameter{field, "query", {}});
    if (!sources.contains(field)) {
      body_fields.push_back({field, schema});
      continue;
    }
    auto& source = sources.at(field);
    source.schema = without_null(schema);
    if (!fits_into_text(source.schema))
      throw std::invalid_argument{"the field \"" + field + "\" is nested, so it can only come from a body"};
    if (source.location != "identity") route.parameters.push_back(source);
    if (source.location == "query") route.query_names.push_back(field);
  }
  if (has_body)
    route.request_schema =
        detail::schema_with("object", {{"properties", {body_fields}}, {"additionalProperties", {false}}});
  return sources;
}

void bind_fields(const field_sources& sources, http_call& call) {
  for (const auto& [field, source] : sources) {
    auto* members = std::get_if<json_value::object>(&call.body.is);
    if (!members) throw json_mismatch{"expected an object"};
    if (find_member(call.body, field))
      throw json_mismatch{
          field, "this field comes from the request's " + source.location + "; leave it out of the body"};
    const auto texts = texts_of(source, call);
    if (!texts.empty())
      members->push_back({field, field_from_texts(field, texts, source.schema, value_from_text)});
  }
}

json_value read_form(std::string_view body, const json_value& fields) {
  std::map<std::string, std::vector<std::string>> inputs;
  for (auto& [name, text] : fronts::parse_form(body)) inputs[name].push_back(std::move(text));
  json_value::object members;
  for (auto& [name, texts] : inputs) {
    // An unknown input is kept, so that it is rejected or ignored like an unknown field of JSON.
    const auto* schema = find_member(fields, name);
    // A hidden input before a checkbox gives the value for the unchecked box.
    if (schema && has_type(*schema, "boolean")) texts.erase(texts.begin(), texts.end() - 1);
    members.push_back(
        {name, schema ? field_from_texts(name, texts, *schema, value_from_form) : json_value{}});
  }
  return {std::move(members)};
}

}  // namespace bulwark::rest
