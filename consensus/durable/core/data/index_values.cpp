// SPDX-License-Identifier: BSD-3-Clause
#include "index_values.hpp"

#include <algorithm>
#include <stdexcept>

#include "bulwark/actors/core/plain_bytes.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/core/wire.hpp"

namespace bulwark::consensus::keys {

namespace {

/// A zero in a string is followed by 0xff, and so sorts after the end.
constexpr std::string_view text_end{"\0\0", 2};
constexpr std::size_t field_steps_max = 16;

enum class value_order : std::uint8_t { text, unsigned_number, signed_number, floating };

value_order order_of(const indexed_field& field) {
  if (field.width == 0) return value_order::text;
  if (field.type.starts_with("float")) return value_order::floating;
  return field.type.starts_with("int") ? value_order::signed_number : value_order::unsigned_number;
}

/// Each function takes bytes that begin with a value of the part, and returns false if they do not.
class value_collector {
 public:
  explicit value_collector(const indexed_field& field) : field_{field} {}

  // NOLINTBEGIN(misc-no-recursion): as deep as the field has steps
  bool collect(const form_part& part, std::string_view bytes, std::size_t step) {
    if (step == field_.steps.size()) return add_value(part, bytes);
    if (field_.steps[step].kind == step_kind::field) return enter_field(part, bytes, step);
    std::size_t length = 0;
    if (part.kind != '[' || !plain_bytes::take_length(bytes, length)) return false;
    if (length == 0 && field_.steps[step].kind == step_kind::optional) values.emplace_back(null_value);
    for (; length > 0; --length)
      if (!collect(*part.parts.front(), bytes, step + 1) || (length > 1 && !skip(*part.parts.front(), bytes)))
        return false;
    return true;
  }

  std::vector<std::string> values;

 private:
  bool enter_field(const form_part& part, std::string_view bytes, std::size_t step) {
    const auto& [kind, position, defaults] = field_.steps[step];
    if (part.kind != '(') return false;
    if (position >= part.parts.size()) {
      values.insert(values.end(), defaults.begin(), defaults.end());
      return true;
    }
    for (std::size_t earlier = 0; earlier < position; ++earlier)
      if (!skip(*part.parts[earlier], bytes)) return false;
    return collect(*part.parts[position], bytes, step + 1);
  }
  // NOLINTEND(misc-no-recursion)

  static bool skip(const form_part& part, std::string_view& bytes) {
    const auto passed = pass_over(part, bytes);
    bytes.remove_prefix(passed.bytes);
    return passed.is_whole;
  }

  bool add_value(const form_part& part, std::string_view bytes) {
    std::size_t size = field_.width;
    if (size == 0 ? part.kind != 's' || !plain_bytes::take_length(bytes, size)
                  : part.kind != '0' + field_.width)
      return false;
    if (size > bytes.size()) return false;
    if (field_.width == 0) {
      values.push_back(encode_text(bytes.substr(0, size)));
      return true;
    }
    std::uint64_t bits = 0;
    for (const char byte : bytes.substr(0, size)) bits = bits << 8 | static_cast<unsigned char>(byte);
    values.push_back(encode_number(field_, bits));
    return true;
  }

  const indexed_field& field_;
};

std::uint32_t position_of_field(const form_part& parent, std::string_view name) {
  if (parent.kind != '(' || parent.type == variant_label)
    throw std::invalid_argument{"\"" + std::string{name} + "\" is not in a struct"};
  std::string known;
  for (std::uint32_t position = 0; position < parent.parts.size(); ++position) {
    if (parent.parts[position]->field == name) return position;
    known.append(position == 0 ? "" : ", ").append(parent.parts[position]->field);
  }
  throw std::invalid_argument{std::string{parent.type} + " has no field \"" + std::string{name} +
                              "\"; expected one of " + known};
}

/// Adds the step into `parent`, and returns where it leads. Returns null at the value.
const form_part* take_step(const form_part& parent, std::string_view& names, indexed_field& field) {
  if (parent.kind == '[' && parent.type != "map") {
    field.steps.push_back({parent.type == "optional" ? step_kind::optional : step_kind::list});
    return parent.parts.front();
  }
  // A struct with one field, such as a strong type for an ID, stands for that field.
  const bool is_wrapper = parent.kind == '(' && parent.parts.size() == 1 && parent.type != variant_label;
  if (names.empty() && !is_wrapper) return nullptr;
  const auto name = names.substr(0, names.find('.'));
  const auto position = names.empty() ? 0 : position_of_field(parent, name);
  names.remove_prefix(std::min(names.size(), name.size() + 1));
  for (std::uint32_t earlier = 0; earlier < position; ++earlier)
    if (parent.parts[earlier]->text.find('x') != std::string_view::npos)
      throw std::invalid_argument{"it comes after the field " + std::string{parent.parts[earlier]->field} +
                                  ", whose type only CAF can read"};
  field.steps.push_back({step_kind::field, position});
  return parent.parts[position];
}

}  // namespace

indexed_field locate_field(const form_part& state, std::string_view stored_name) {
  indexed_field field{.name = std::string{stored_name}};
  std::vector<const form_part*> parts{&state};
  while (const auto* inner = take_step(*parts.back(), stored_name, field)) {
    if (parts.size() > field_steps_max) throw std::invalid_argument{"it is nested too deeply"};
    parts.push_back(inner);
  }
  const auto& value = *parts.back();
  if (std::string_view{"1248s"}.find(value.kind) == std::string_view::npos)
    throw std::invalid_argument{"its type is " + std::string{value.type} +
                                "; expected a number, string, enum, time or duration, or an optional, list "
                                "or set of those"};
  field.type = value.type;
  field.width = value.kind == 's' ? 0 : static_cast<std::uint8_t>(value.kind - '0');

  for (std::size_t step = 0; step < field.steps.size(); ++step) {
    if (field.steps[step].kind != step_kind::field) continue;
    const auto& entered = *parts[step + 1];
    value_collector defaults{field};
    if (!entered.default_bytes || !defaults.collect(entered, *entered.default_bytes, step + 1))
      throw std::invalid_argument{"the default value of " + std::string{entered.field} +
                                  " is larger than 4096 bytes, or has a type that only CAF can read"};
    field.steps[step].defaults = std::move(defaults.values);
  }
  return field;
}

bool is_list(const indexed_field& field) {
  return std::ranges::contains(field.steps, step_kind::list, &field_step::kind);
}

bool has_same_encoding(const indexed_field& left, const indexed_field& right) {
  return left.width == right.width && order_of(left) == order_of(right);
}

std::optional<std::vector<std::string>> values_of(const indexed_field& field, const form_part& state,
                                                  std::string_view bytes) {
  value_collector collector{field};
  if (!collector.collect(state, bytes, 0)) return std::nullopt;
  return std::move(collector.values);
}

std::string encode_number(const indexed_field& field, std::uint64_t bits) {
  const auto sign = std::uint64_t{1} << (8 * std::clamp<unsigned>(field.width, 1, 8) - 1);
  if (order_of(field) == value_order::signed_number) bits ^= sign;
  if (order_of(field) == value_order::floating) {
    const std::uint64_t infinity = field.width == 4 ? 0x7f80'0000 : 0x7ff0'0000'0000'0000;
    const auto magnitude = bits & (sign - 1);
    if (magnitude > infinity) {
      bits = ~std::uint64_t{0};  // All NaNs are equal, and above infinity.
    } else {
      bits = (bits & sign) != 0 && magnitude != 0 ? ~bits : magnitude | sign;
    }
  }
  std::string encoded{value_mark};
  for (unsigned left = field.width; left > 0; --left) encoded += static_cast<char>(bits >> (8 * (left - 1)));
  return encoded;
}

std::string encode_text(std::string_view text) {
  std::string encoded{value_mark};
  for (const char byte : text) {
    encoded += byte;
    if (byte == '\0') encoded += '\xff';
  }
  return encoded += text_end;
}

std::string index_prefix(std::uint32_t index) {
  std::string prefix;
  plain_bytes::put(prefix, index);
  return prefix;
}

std::uint32_t index_of_entry(std::string_view entry) {
  std::uint32_t index = 0;
  plain_bytes::take(entry, index);
  return index;
}

bool has_empty_value(const index_definition& index, std::string_view entry) {
  entry.remove_prefix(index_id_bytes);
  for (const auto& field : index.fields) {
    if (!entry.starts_with(value_mark)) return true;
    entry.remove_prefix(value_mark.size());
    if (field.width == 0 && entry.starts_with(text_end)) return true;
    const auto size = field.width == 0 ? entry.find(text_end) + text_end.size() : field.width;
    entry.remove_prefix(std::min(size, entry.size()));
  }
  return false;
}

std::uint32_t identify(const index_definition& index, bool has_fixed_defaults) {
  std::string content;
  wire_writer out{content};
  out.write(static_cast<std::uint8_t>(index.is_unique), static_cast<std::uint8_t>(index.is_feed()));
  for (const auto& field : index.fields) {
    out.write(order_of(field), field.width, static_cast<std::uint32_t>(field.steps.size()));
    for (const auto& step : field.steps) {
      out.write(step.kind, step.position);
      // The default of a time is often the moment at which the program has started.
      if (!has_fixed_defaults || field.type.ends_with(":time")) continue;
      for (const auto& value : step.defaults) out.write(value);
    }
  }
  // The names that follow all entries of an index then have a successor.
  const auto hash = stable_hash_of(content);
  return static_cast<std::uint32_t>(hash ^ hash >> 32) >> 1;
}

std::string field_list(const index_definition& index) {
  std::string names;
  for (const auto& field : index.fields) names.append(names.empty() ? "" : ", ").append(field.name);
  return names;
}

}  // namespace bulwark::consensus::keys
