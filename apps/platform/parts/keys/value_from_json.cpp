// SPDX-License-Identifier: BSD-3-Clause
#include "value_from_json.hpp"

#include <algorithm>
#include <limits>
#include <set>

#include "bulwark/actors/byte_string.hpp"
#include "keyed/field_text.hpp"

namespace bulwark {

namespace {

// NOLINTBEGIN(misc-no-recursion): as deep as the JSON, which has at most 64 levels

std::string bytes_within(std::string_view field, const form_part& part, const json_value& json) try {
  return stored_value_from_json(part, json);
} catch (json_mismatch& problem) {
  problem.within(field);
  throw;
}

std::string bytes_of_number(const form_part& part, const json_value& json) {
  const auto width = static_cast<std::size_t>(part.kind - '0');
  const auto* const text = std::get_if<std::string>(&json.is);
  std::string bytes;
  if (part.type.starts_with("float") && text &&
      (*text == "NaN" || *text == "Infinity" || *text == "-Infinity")) {
    constexpr auto infinity = std::numeric_limits<double>::infinity();
    const auto value = *text == "NaN"         ? std::numeric_limits<double>::quiet_NaN()
                       : text->front() == '-' ? -infinity
                                              : infinity;
    static_cast<void>(width == sizeof(float) ? plain_bytes::put(bytes, static_cast<float>(value))
                                             : plain_bytes::put(bytes, value));
    return bytes;
  }
  // A time that RFC 3339 cannot show is the number of its ticks.
  const auto label =
      text || !part.type.ends_with(":time") ? part.type : part.type.substr(0, part.type.rfind(':'));
  plain_bytes::put(bytes, consensus::keys::bits_from_json(label, width, json));
  return bytes.substr(bytes.size() - width);
}

std::string bytes_of_variant(const form_part& part, const json_value& json) {
  std::vector<std::string_view> names;
  names.reserve(part.parts.size());
  for (const auto* alternative : part.parts) names.push_back(alternative->field);
  const auto [held, value] = detail::untag_json(json, names);
  // Each alternative is stored as an optional.
  std::string bytes(held, '\0');
  bytes += '\1' + bytes_within("value", *part.parts[held]->parts.front(), value ? *value : json_value{});
  return bytes.append(names.size() - held - 1, '\0');
}

std::string bytes_of_struct(const form_part& part, const json_value& json) {
  const auto& members = detail::expect_json<json_value::object>(json, "an object");
  const auto name_of = [&](std::size_t index) {
    return part.parts[index]->field.empty() ? "field " + std::to_string(index + 1)
                                            : std::string{part.parts[index]->field};
  };
  std::vector<std::string> names;
  names.reserve(part.parts.size());
  for (std::size_t index = 0; index < part.parts.size(); ++index) names.push_back(name_of(index));
  for (const auto& member : members)
    if (!std::ranges::contains(names, member.name))
      throw json_mismatch{member.name, "there is no such field"};
  std::string bytes;
  for (std::size_t index = 0; index < names.size(); ++index) {
    if (const auto* const value = detail::find_member(json, names[index])) {
      bytes += bytes_within(names[index], *part.parts[index], *value);
    } else if (const auto& fallback = part.parts[index]->default_bytes) {
      bytes += *fallback;
    } else {
      throw json_mismatch{names[index], "this field is required"};
    }
  }
  return bytes;
}

/// A map whose keys are text or numbers is an object.
json_value::list pairs_of_map(const form_part& pair, const json_value::object& members) {
  json_value::list pairs;
  for (const auto& [name, value] : members)
    pairs.push_back({json_value::list{
        pair.parts.at(0)->kind == 's' ? json_value{name} : detail::scalar_from_text(name), value}});
  return pairs;
}

std::string bytes_of_sequence(const form_part& part, const json_value& json) {
  if (part.type == "none") return {};
  if (part.type == "optional" && std::holds_alternative<std::monostate>(json.is)) return {'\0'};
  if (part.type == "optional" && part.parts.front()->type != "optional")
    return '\1' + stored_value_from_json(*part.parts.front(), json);
  const auto* const members = part.type == "map" ? std::get_if<json_value::object>(&json.is) : nullptr;
  const auto elements = members ? pairs_of_map(*part.parts.front(), *members)
                                : detail::expect_json<json_value::list>(json, "a list");
  std::string bytes;
  if (part.kind == '[') {
    plain_bytes::put_length(bytes, elements.size());
  } else if (const auto size = part.kind == '<' ? part.parts.size() : part.count; elements.size() != size) {
    throw json_mismatch{"expected a list of " + std::to_string(size) + " values"};
  }
  if (part.type == "optional" && elements.size() > 1)
    throw json_mismatch{"expected null, or a list of one value"};
  std::set<std::string> keys;
  for (std::size_t index = 0; index < elements.size(); ++index) {
    const auto& element = *part.parts[part.kind == '<' ? index : 0];
    const auto place = '[' + std::to_string(index) + ']',
               value = bytes_within(place, element, elements[index]);
    if (part.type == "map" && !keys.emplace(split_value(element, value).front()).second)
      throw json_mismatch{place, "this key occurs twice"};
    bytes += value;
  }
  return bytes;
}

}  // namespace

std::string exact_text_from_json(const json_value& json) {
  if (const auto* const encoded = detail::find_member(json, "base64"))
    return from_json<byte_string>(*encoded).bytes;
  return from_json<std::string>(json);
}

std::string stored_value_from_json(const form_part& schema, const json_value& json) {
  std::string bytes;
  if (schema.type == "byte_string" && schema.text == "(s)") {
    plain_bytes::put(bytes, from_json<byte_string>(json).bytes);
    return bytes;
  }
  switch (schema.kind) {
    case 's': plain_bytes::put(bytes, exact_text_from_json(json)); return bytes;
    case 'b': plain_bytes::put(bytes, from_json<std::vector<bool>>(json)); return bytes;
    case 'd':
    case 'q':
      bytes = from_json<byte_string>(json).bytes;
      if (const auto passed = pass_over(schema, bytes); passed.is_whole && passed.bytes == bytes.size())
        return bytes;
      throw json_mismatch{"expected a wide string as an export has it"};
    case 'x': throw json_mismatch{"only CAF can write a value of this type"};
    case '(':
      return schema.type == variant_label ? bytes_of_variant(schema, json) : bytes_of_struct(schema, json);
    case '[':
    case '{':
    case '<': return bytes_of_sequence(schema, json);
    default: return bytes_of_number(schema, json);
  }
}

// NOLINTEND(misc-no-recursion)

}  // namespace bulwark
