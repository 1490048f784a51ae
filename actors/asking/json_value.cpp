// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/json_value.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace bulwark {

void json_mismatch::within(std::string_view outer) {
  field_ = std::string{outer} + (field_.empty() || field_.starts_with('[') ? "" : ".") + field_;
  text_ = field_ + ": " + problem_;
}

std::uint64_t detail::whole_number_in(const json_value& json, std::int64_t min, std::uint64_t max) {
  const auto* text = std::get_if<std::string>(&json.is);
  const bool is_quoted = text && max > UINT32_MAX && json_style::current().quotes_64_bit_integers;
  const auto unquoted = is_quoted ? scalar_from_text(*text) : json_value{};
  const auto& number = is_quoted ? unquoted : json;
  const auto* as_signed = std::get_if<std::int64_t>(&number.is);
  const auto* as_unsigned = std::get_if<std::uint64_t>(&number.is);
  if (as_signed && *as_signed >= min && std::cmp_less_equal(*as_signed, max))
    return static_cast<std::uint64_t>(*as_signed);
  if (as_unsigned && *as_unsigned <= max) return *as_unsigned;
  // JSON Schema counts 4.0 as an integer. From 2^53 on, digits may have been lost.
  if (const auto* real = std::get_if<double>(&json.is);
      real && std::abs(*real) < 0x1p53 && std::trunc(*real) == *real) {
    const auto integer = static_cast<std::int64_t>(*real);
    if (integer >= min && std::cmp_less_equal(integer, max)) return static_cast<std::uint64_t>(integer);
  }
  throw json_mismatch{"expected a whole number, " + std::to_string(min) + " to " + std::to_string(max)};
}

json_value detail::quoted_integer_schema(bool is_signed) {
  return schema_with("string", {{"format", {std::string{is_signed ? "int64" : "uint64"}}},
                                {"pattern", {std::string{is_signed ? "^-?[0-9]+$" : "^[0-9]+$"}}}});
}

double detail::number_in(const json_value& json, double max) {
  if (std::holds_alternative<std::monostate>(json.is) && json_style::current().reads_irregular_values)
    return std::numeric_limits<double>::quiet_NaN();
  if (const auto* as_signed = std::get_if<std::int64_t>(&json.is)) return static_cast<double>(*as_signed);
  if (const auto* as_unsigned = std::get_if<std::uint64_t>(&json.is))
    return static_cast<double>(*as_unsigned);
  const auto number = expect_json<double>(json, "a number");
  if (std::abs(number) > max) throw json_mismatch{"expected a smaller number"};
  return number;
}

void detail::no_json_for(std::string_view type) {
  throw std::invalid_argument{std::string{type} +
                              " has no JSON representation; declare it with BULWARK_FIELDS, or specialize "
                              "json_converter (see docs/types.md)"};
}

json_value detail::schema_with(const char* type, json_value::object keywords) {
  keywords.insert(keywords.begin(), {"type", {std::string{type}}});
  return {std::move(keywords)};
}

const json_value* detail::find_member(const json_value& object, std::string_view name) {
  if (const auto* members = std::get_if<json_value::object>(&object.is))
    for (const auto& member : *members)
      if (member.name == name) return &member.value;
  return nullptr;
}

json_value detail::scalar_from_text(const std::string& text) {
  const auto parse_into = [&](auto& number) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    return error == std::errc{} && end == text.data() + text.size();
  };
  if (text == "true" || text == "false") return {text == "true"};
  if (std::uint64_t number = 0; parse_into(number)) return {number};
  if (std::int64_t number = 0; parse_into(number)) return {number};
  if (double number = 0; parse_into(number) && std::isfinite(number)) return {number};
  return {text};
}

std::string detail::key_text_of(const json_value& key) {
  if (const auto* number = std::get_if<std::int64_t>(&key.is)) return std::to_string(*number);
  if (const auto* number = std::get_if<std::uint64_t>(&key.is)) return std::to_string(*number);
  if (const auto* truth = std::get_if<bool>(&key.is)) return *truth ? "true" : "false";
  return expect_json<std::string>(key, "a string or an integer as the key of a map");
}

json_value detail::enum_as_json(const enum_table& table, std::int64_t value) {
  const auto found = std::ranges::find(table, value, &enum_entry::value);
  if (found == table.end()) return {value};
  return {std::string{found->name}};
}

std::int64_t detail::enum_from_json(const enum_table& table, const json_value& json) {
  const auto* text = std::get_if<std::string>(&json.is);
  std::string known;
  for (const auto& [name, value] : table) {
    if (text && *text == name) return value;
    known.append(known.empty() ? "" : ", ").append(name);
  }
  throw json_mismatch{"expected one of: " + known};
}

bool detail::is_unnamed_enumerator(const enum_table& table, const json_value& json) {
  if (!json_style::current().reads_irregular_values) return false;
  const auto* as_signed = std::get_if<std::int64_t>(&json.is);
  const auto* as_unsigned = std::get_if<std::uint64_t>(&json.is);
  if (!as_signed && !as_unsigned) return false;
  const auto value = as_signed ? *as_signed : static_cast<std::int64_t>(*as_unsigned);
  return !std::ranges::contains(table, value, &enum_entry::value);
}

json_value detail::enum_schema(const enum_table& table) {
  json_value::list names;
  for (const auto& entry : table) names.push_back({std::string{entry.name}});
  return schema_with("string", {{"enum", {std::move(names)}}});
}

detail::precise_time detail::time_from_json(const json_value& json) {
  constexpr const char* expected = "an RFC 3339 time such as 2030-01-31T12:00:00Z";
  const auto time = parse_rfc3339(expect_json<std::string>(json, expected));
  if (!time) throw json_mismatch{std::string{"expected "} + expected};
  return *time;
}

std::uint64_t detail::ticks_of(const precise_time& time, const tick_range& range) {
  __extension__ using wide = __int128;
  const auto scaled = wide{time.seconds.time_since_epoch().count()} * range.denominator +
                      wide{time.fraction.count()} * range.denominator / std::nano::den;
  const auto ticks = scaled / range.numerator - (scaled % range.numerator < 0 ? 1 : 0);
  if (ticks < range.min || ticks > range.max)
    throw json_mismatch{"the time is outside the range of its field"};
  return static_cast<std::uint64_t>(ticks);
}

json_value detail::nullable_schema(json_value schema) {
  return {json_value::object{{"anyOf", {json_value::list{std::move(schema), schema_with("null")}}}}};
}

json_value detail::tagged_json(std::string_view name, json_value value) {
  json_value::object members{{"type", {std::string{name}}}};
  members.push_back({"value", std::move(value)});
  return {std::move(members)};
}

std::pair<std::size_t, const json_value*> detail::untag_json(const json_value& json,
                                                             std::span<const std::string_view> names) {
  for (const auto& member : expect_json<json_value::object>(json, R"(an object with "type" and "value")"))
    if (member.name != "type" && member.name != "value" && !json_style::current().ignores_unknown_fields)
      throw json_mismatch{member.name, "there is no such field; expected type, value"};
  enum_table tags;
  for (const auto name : names) tags.push_back({name, std::ssize(tags)});
  const auto* tag = find_member(json, "type");
  try {
    return {enum_from_json(tags, tag ? *tag : json), find_member(json, "value")};
  } catch (json_mismatch& problem) {
    problem.within("type");
    throw;
  }
}

json_value detail::tagged_schema(const json_value::object& alternatives) {
  json_value::list schemas;
  for (const auto& [name, schema] : alternatives) {
    if (std::ranges::count(alternatives, name, &json_member::name) > 1)
      throw std::invalid_argument{"two alternatives of a variant are called \"" + name +
                                  "\" in JSON; wrap them in structs with different names"};
    const json_value::object properties{{"type", schema_with("string", {{"const", {name}}})},
                                        {"value", schema}};
    schemas.push_back(schema_with("object", {{"properties", {properties}},
                                             {"required", as_json(std::vector<std::string>{"type"})},
                                             {"additionalProperties", {false}}}));
  }
  return {json_value::object{{"oneOf", {std::move(schemas)}}}};
}

}  // namespace bulwark
