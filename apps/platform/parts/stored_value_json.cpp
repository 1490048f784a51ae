// SPDX-License-Identifier: BSD-3-Clause
#include "stored_value_json.hpp"

#include <cstdio>
#include <optional>

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/actors/known_schemas.hpp"
#include "frontends/json_text.hpp"
#include "keyed/field_text.hpp"

namespace bulwark {

namespace {

template <class T>
T decode_plain(std::string_view bytes) {
  T value{};
  plain_bytes::take(bytes, value);
  return value;
}

json_value show_number(const form_part& part, std::string_view bytes) {
  if (part.type == "bool") return {decode_plain<bool>(bytes)};
  if (part.type.starts_with("float"))
    return {part.kind == '4' ? decode_plain<float>(bytes) : decode_plain<double>(bytes)};
  const bool is_negative = !part.type.starts_with("uint") && (bytes.front() & 0x80) != 0;
  const auto number =
      decode_plain<std::int64_t>(std::string(8 - bytes.size(), is_negative ? '\xff' : '\0').append(bytes));
  if (const auto names = detail::enum_table_in(part.type); !names.empty())
    return detail::enum_as_json(names, number);
  long numerator = 0, denominator = 0;
  if (part.type.ends_with(":time") &&
      std::sscanf(std::string{part.type}.c_str(), "%*s times %ld/%ld", &numerator, &denominator) == 2) {
    const auto nanoseconds = static_cast<long double>(number) * (1e9L * numerator / denominator);
    if (std::abs(nanoseconds) < 9e18L)
      return as_json(std::chrono::sys_time<std::chrono::nanoseconds>{
          std::chrono::nanoseconds{std::llround(nanoseconds)}});
  }
  if (is_negative) return {number};
  return {static_cast<std::uint64_t>(number)};
}

/// Returns another form for a value that JSON would change.
std::optional<json_value> spell_out(const form_part& part, std::string_view bytes) {
  if (part.kind == 's') return exact_text_as_json(decode_plain<std::string>(bytes));
  if (!part.parts.empty() || std::string_view{"1248"}.find(part.kind) == std::string_view::npos)
    return std::nullopt;
  auto shown = show_number(part, bytes);
  if (const auto* const number = std::get_if<double>(&shown.is); number && !std::isfinite(*number))
    return json_value{std::string{std::isnan(*number) ? "NaN" : *number < 0 ? "-Infinity" : "Infinity"}};
  // Some units are no whole number of nanoseconds.
  std::uint64_t bits = 0;
  for (const char byte : bytes) bits = bits << 8 | static_cast<unsigned char>(byte);
  if (!part.type.ends_with(":time") || !std::holds_alternative<std::string>(shown.is) ||
      (consensus::keys::bits_from_json(part.type, bytes.size(), shown) ^ bits) << (64 - 8 * bytes.size()) ==
          0)
    return shown;
  auto ticks = part;
  ticks.type.remove_suffix(std::string_view{":time"}.size());
  return show_number(ticks, bytes);
}

json_value show_value(const form_part& part, std::string_view bytes, json_fidelity fidelity);

json_value show_struct(const form_part& part, const std::vector<std::string_view>& fields,
                       json_fidelity fidelity) {
  json_value::object members;
  for (std::size_t index = 0; index < fields.size(); ++index) {
    const auto& field = *part.parts[index];
    // Each alternative of a variant is stored as an optional.
    if (part.type == variant_label && !is_default_value(field, fields[index]))
      return detail::tagged_json(field.field,
                                 show_value(*field.parts.front(), fields[index].substr(1), fidelity));
    auto value = show_value(field, fields[index], fidelity);
    members.push_back({field.field.empty() ? "field " + std::to_string(index + 1) : std::string{field.field},
                       std::move(value)});
  }
  return {std::move(members)};
}

json_value show_sequence(const form_part& part, const std::vector<std::string_view>& children,
                         json_fidelity fidelity) {
  json_value::list elements;
  for (const auto child : children)
    elements.push_back(show_value(*part.parts[part.kind == '<' ? elements.size() : 0], child, fidelity));
  // An optional in an optional would give two values the same null.
  const bool stays_list =
      fidelity == json_fidelity::exact && !elements.empty() && part.parts.front()->type == "optional";
  if ((part.type == "optional" || part.type == "none") && !stays_list) {
    elements.resize(1);
    return std::move(elements.front());
  }
  if (part.type != "map") return {std::move(elements)};
  json_value::object members;
  try {
    for (const auto& entry : elements) {
      const auto& pair = detail::expect_json<json_value::list>(entry, "a pair");
      members.push_back({detail::key_text_of(pair.at(0)), pair.at(1)});
    }
  } catch (const json_mismatch&) {
    return {std::move(elements)};  // Its keys cannot be the keys of an object.
  }
  return {std::move(members)};
}

json_value show_value(const form_part& part, std::string_view bytes, json_fidelity fidelity) {
  if (fidelity == json_fidelity::exact)
    if (auto spelled = spell_out(part, bytes)) return *std::move(spelled);
  if (part.type == "byte_string" && part.text == "(s)")
    return as_json(byte_string{decode_plain<std::string>(bytes)});
  switch (part.kind) {
    case 's': return {decode_plain<std::string>(bytes)};
    case 'b': return as_json(decode_plain<std::vector<bool>>(bytes));
    case 'd':
    case 'q': return as_json(byte_string{std::string{bytes}});
    case '(': return show_struct(part, split_value(part, bytes), fidelity);
    case '[':
    case '{':
    case '<': return show_sequence(part, split_value(part, bytes), fidelity);
    default: return show_number(part, bytes);
  }
}

}  // namespace

json_value exact_text_as_json(std::string text) {
  if (is_utf8(text)) return {std::move(text)};
  return {json_value::object{{"base64", as_json(byte_string{std::move(text)})}}};
}

json_value stored_value_as_json(const packed& value, json_fidelity fidelity) {
  if (value.form.empty()) return {};
  const auto schema = schema_of(value);
  if (!schema || !pass_over(schema->root(), value.bytes).is_whole) return as_json(byte_string{value.bytes});
  return show_value(schema->root(), value.bytes, fidelity);
}

}  // namespace bulwark
