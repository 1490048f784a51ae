// SPDX-License-Identifier: BSD-3-Clause
#include "route_request.hpp"

#include "frontends/json_text.hpp"
#include "frontends/url_text.hpp"

namespace bulwark::fronts {

namespace {

bool is_blank(const json_value& value) {
  const auto* text = std::get_if<std::string>(&value.is);
  return text ? text->empty() : std::holds_alternative<std::monostate>(value.is);
}

std::string text_of_field(const std::string& name, const json_value& value) {
  if (const auto* text = std::get_if<std::string>(&value.is)) return *text;
  if (is_blank(value) || std::holds_alternative<json_value::object>(value.is) ||
      std::holds_alternative<json_value::list>(value.is))
    throw std::invalid_argument{"the value of the field \"" + name + "\" does not fit into a URL"};
  return json_text_of(value);
}

/// Removes and returns the field with this name.
std::optional<json_value> take_field(json_value& message, const std::string& name) {
  auto* const fields = std::get_if<json_value::object>(&message.is);
  if (!fields) return std::nullopt;
  const auto found = std::ranges::find(*fields, name, &json_member::name);
  if (found == fields->end()) return std::nullopt;
  auto value = std::move(found->value);
  fields->erase(found);
  return value;
}

std::string placeholder_text(std::string name, json_value& message, const call_options& options) {
  const bool takes_rest = name.ends_with("...");
  if (takes_rest) name.resize(name.size() - 3);
  const auto field = take_field(message, name);
  const auto given = options.path.find(name);
  if (given == options.path.end() && !field)
    throw std::invalid_argument{"the placeholder {" + name + "} has no value; set it in call_options::path"};
  const auto text = given != options.path.end() ? given->second : text_of_field(name, *field);
  if (!takes_rest) return encoded_segment(text);
  std::string path;
  for (std::string_view rest = text; !rest.empty();)
    path += (path.empty() ? "" : "/") + encoded_segment(std::string{take_until(rest, '/')});
  return path;
}

/// A route rejects a field that it fills itself, such as with the caller's identity. A caller leaves that
/// field blank, and a field that is left out gets its default anyway.
void drop_blank_defaults(json_value& message, const json_value& defaults) {
  if (auto* const fields = std::get_if<json_value::object>(&message.is))
    std::erase_if(*fields, [&](const json_member& field) {
      const auto* usual = detail::find_member(defaults, field.name);
      return usual && is_blank(*usual) && is_blank(field.value) &&
             usual->is.index() == field.value.is.index();
    });
}

void add_parameter(std::string& url, const std::string& name, const std::string& value) {
  url += url.contains('?') ? '&' : '?';
  url += percent_encode(name, is_unreserved) + '=' + percent_encode(value, is_unreserved);
}

void add_field_to_query(std::string& url, const json_member& field, const json_value& defaults) {
  const auto* elements = std::get_if<json_value::list>(&field.value.is);
  if (!elements) return add_parameter(url, field.name, text_of_field(field.name, field.value));
  const auto* usual = detail::find_member(defaults, field.name);
  if (elements->empty() && usual && json_text_of(*usual) != "[]")
    throw std::invalid_argument{"a URL cannot say that the list \"" + field.name + "\" is empty"};
  for (const auto& element : *elements) add_parameter(url, field.name, text_of_field(field.name, element));
}

}  // namespace

std::string encoded_segment(const std::string& text) {
  if (text.empty() || text == "." || text == "..")
    throw std::invalid_argument{R"(a segment of a path cannot be empty, "." or "..")"};
  return percent_encode(text, is_unreserved);
}

outgoing_request request_for_route(const detail::untyped_call& call, const call_options& options) {
  std::string_view pattern = call.route;
  outgoing_request request{.method = std::string{take_until(pattern, ' ')}, .headers = options.headers};
  if (!detail::is_http_token(request.method) || !pattern.starts_with('/') ||
      pattern.find_first_of(" ?#") != std::string_view::npos)
    throw std::invalid_argument{R"(expected a method and a path, as in "GET /orders/{id}")"};
  auto message = call.message;
  request.url = take_until(pattern, '{');
  while (!pattern.empty()) {
    request.url += placeholder_text(std::string{take_until(pattern, '}')}, message, options);
    request.url += take_until(pattern, '{');
  }
  drop_blank_defaults(message, call.default_message);
  for (const auto& name : options.query_fields)
    if (auto value = take_field(message, name))
      add_field_to_query(request.url, {name, std::move(*value)}, call.default_message);
  if (request.method != "GET" && request.method != "HEAD" && request.method != "DELETE") {
    if (!std::holds_alternative<std::monostate>(message.is)) request.body = json_text_of(message);
  } else if (const auto* fields = std::get_if<json_value::object>(&message.is)) {
    for (const auto& field : *fields) add_field_to_query(request.url, field, call.default_message);
  } else if (!std::holds_alternative<std::monostate>(message.is)) {
    throw std::invalid_argument{"the message of a request without a body must be a struct"};
  }
  for (const auto& [name, value] : options.query) add_parameter(request.url, name, value);
  return request;
}

}  // namespace bulwark::fronts
