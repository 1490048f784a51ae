// SPDX-License-Identifier: BSD-3-Clause
#include "json_text.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

namespace bulwark {

namespace {

constexpr int json_depth_max = 64;

// NOLINTBEGIN(misc-no-recursion): The recursion is only as deep as the value.

json_value take_json_value(nlohmann::json& source, int depth) {
  if (depth > json_depth_max) throw json_mismatch{"the JSON is nested deeper than 64 levels"};
  if (source.is_boolean()) return {source.get<bool>()};
  if (source.is_number_unsigned()) return {source.get<std::uint64_t>()};
  if (source.is_number_integer()) return {source.get<std::int64_t>()};
  if (source.is_number()) return {source.get<double>()};
  if (source.is_string()) return {std::move(source.get_ref<std::string&>())};
  if (source.is_array()) {
    json_value::list elements;
    for (auto& element : source) elements.push_back(take_json_value(element, depth + 1));
    return {std::move(elements)};
  }
  if (!source.is_object()) return {};
  json_value::object members;
  for (auto& [name, member] : source.get_ref<nlohmann::json::object_t&>())
    members.push_back({name, take_json_value(member, depth + 1)});
  return {std::move(members)};
}

nlohmann::ordered_json to_ordered_json(const json_value& value) {
  using nlohmann::ordered_json;
  const auto convert = []<class Content>(const Content& content) -> ordered_json {
    if constexpr (std::is_same_v<Content, json_value::list>) {
      ordered_json::array_t elements;
      for (const auto& element : content) elements.push_back(to_ordered_json(element));
      return elements;
    } else if constexpr (std::is_same_v<Content, json_value::object>) {
      ordered_json::object_t members;
      members.reserve(content.size());
      for (const auto& [name, member] : content) members.emplace_back(name, to_ordered_json(member));
      return members;
    } else if constexpr (std::is_same_v<Content, std::monostate>) {
      return nullptr;
    } else {
      return content;
    }
  };
  return std::visit(convert, value.is);
}

// NOLINTEND(misc-no-recursion)

}  // namespace

json_value read_json(std::string_view text) {
  // The parser would take this byte for the end of the text.
  if (text.contains('\0')) throw json_mismatch{"invalid JSON: it contains a NUL byte"};
  nlohmann::json parsed;
  try {
    parsed = nlohmann::json::parse(text);
  } catch (const nlohmann::json::exception& error) {
    const std::string_view message = error.what();  // "[json.exception.parse_error.101] parse error at ..."
    throw json_mismatch{"invalid JSON:" + std::string{message.substr(message.find(']') + 1, 300)}};
  }
  return take_json_value(parsed, 0);
}

std::string text_member(const json_value& object, std::string_view name) {
  const auto* member = detail::find_member(object, name);
  const auto* text = member ? std::get_if<std::string>(&member->is) : nullptr;
  return text ? *text : std::string{};
}

bool looks_like_form(std::string_view text) {
  constexpr std::string_view blanks_and_byte_order_mark = " \t\r\n\xEF\xBB\xBF";
  return text.find_first_not_of(blanks_and_byte_order_mark) != text.find_first_of("{[\"") &&
         text.contains('=');
}

std::size_t parsed_size_of(std::string_view text) {
  const auto first = text.find_first_of("[{");
  auto values = static_cast<std::size_t>(looks_like_form(text) ? 2 * std::ranges::count(text, '&') : 0);
  bool is_in_string = false;
  for (auto index = first; index < text.size(); ++index) {
    const char character = text[index];
    if (character == '"') is_in_string = !is_in_string;
    if (character == '\\') ++index;
    if (!is_in_string && (character == ',' || character == ':' || character == '[')) ++values;
  }
  return values * sizeof(json_value);
}

bool is_utf8(const std::string& text) try {
  return !nlohmann::json(text).dump().empty();
} catch (const nlohmann::json::type_error&) {
  return false;
}

std::string json_text_of(const json_value& value) {
  return to_ordered_json(value).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace bulwark
