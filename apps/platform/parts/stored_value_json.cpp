// SPDX-License-Identifier: BSD-3-Clause
#include "stored_value_json.hpp"

#include <cstdio>

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/actors/known_schemas.hpp"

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

json_value show_value(const form_part& part, std::string_view bytes);

json_value show_struct(const form_part& part, const std::vector<std::string_view>& fields) {
  json_value::object members;
  for (std::size_t index = 0; index < fields.size(); ++index) {
    const auto& field = *part.parts[index];
    auto value = show_value(field, fields[index]);
    if (part.type == variant_label && !is_default_value(field, fields[index]))
      return detail::tagged_json(field.field, std::move(value));
    members.push_back({field.field.empty() ? "field " + std::to_string(index + 1) : std::string{field.field},
                       std::move(value)});
  }
  return {std::move(members)};
}

json_value show_sequence(const form_part& part, const std::vector<std::string_view>& children) {
  json_value::list elements;
  for (const auto child : children)
    elements.push_back(show_value(*part.parts[part.kind == '<' ? elements.size() : 0], child));
  if (part.type == "optional" || part.type == "none") {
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

json_value show_value(const form_part& part, std::string_view bytes) {
  if (part.type == "byte_string" && part.text == "(s)")
    return as_json(byte_string{decode_plain<std::string>(bytes)});
  switch (part.kind) {
    case 's': return {decode_plain<std::string>(bytes)};
    case 'b': return as_json(decode_plain<std::vector<bool>>(bytes));
    case 'd':
    case 'q': return as_json(byte_string{std::string{bytes}});
    case '(': return show_struct(part, split_value(part, bytes));
    case '[':
    case '{':
    case '<': return show_sequence(part, split_value(part, bytes));
    default: return show_number(part, bytes);
  }
}

}  // namespace

json_value stored_value_as_json(const packed& value) {
  if (value.form.empty()) return {};
  const auto schema = schema_of(value);
  if (!schema || !pass_over(schema->root(), value.bytes).is_whole) return as_json(byte_string{value.bytes});
  return show_value(schema->root(), value.bytes);
}

}  // namespace bulwark
