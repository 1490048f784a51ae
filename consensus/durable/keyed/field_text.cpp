// SPDX-License-Identifier: BSD-3-Clause
#include "field_text.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <limits>

#include "core/data/index_values.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Reads the unit in a label such as "int64 times 1/1000 s:time".
void read_tick_length(std::string_view label, bulwark::detail::tick_range& range) {
  constexpr std::string_view before = " times ";
  const auto* const end = label.data() + label.size();
  const auto* const slash =
      std::from_chars(label.data() + label.find(before) + before.size(), end, range.numerator).ptr;
  if (slash != end) std::from_chars(slash + 1, end, range.denominator);
}

double floating_from_json(std::string_view label, double max, const json_value& json) {
  if (!label.ends_with(":time")) return bulwark::detail::number_in(json, max);
  bulwark::detail::tick_range unit{1, 1, 0, 0};
  read_tick_length(label, unit);
  const auto time = bulwark::detail::time_from_json(json);
  const std::chrono::duration<double> seconds = time.seconds.time_since_epoch(), fraction = time.fraction;
  return (seconds + fraction).count() * static_cast<double>(unit.denominator) /
         static_cast<double>(unit.numerator);
}

}  // namespace

std::uint64_t bits_from_json(std::string_view label, std::size_t width, const json_value& json) {
  if (label == "bool") return from_json<bool>(json) ? 1 : 0;
  if (label.starts_with("float") && width == sizeof(float))
    return std::bit_cast<std::uint32_t>(
        static_cast<float>(floating_from_json(label, std::numeric_limits<float>::max(), json)));
  if (label.starts_with("float"))
    return std::bit_cast<std::uint64_t>(floating_from_json(label, std::numeric_limits<double>::max(), json));

  const auto all_bits = ~std::uint64_t{0} >> (64 - 8 * std::clamp<std::size_t>(width, 1, 8));
  bulwark::detail::tick_range range{1, 1, 0, all_bits};
  if (!label.starts_with("uint")) range = {1, 1, static_cast<std::int64_t>(~(all_bits >> 1)), all_bits >> 1};
  if (label.ends_with(":time")) {
    read_tick_length(label, range);
    return bulwark::detail::ticks_of(bulwark::detail::time_from_json(json), range);
  }
  if (const auto names = bulwark::detail::enum_table_in(label);
      !names.empty() && std::holds_alternative<std::string>(json.is))
    return static_cast<std::uint64_t>(bulwark::detail::enum_from_json(names, json));
  return bulwark::detail::whole_number_in(json, range.min, range.max);
}

std::string encode_typed_value(const indexed_field& field, const std::string& text) try {
  if (field.width == 0) return encode_text(text);
  return encode_number(field,
                       bits_from_json(field.type, field.width, bulwark::detail::scalar_from_text(text)));
} catch (const json_mismatch& problem) {
  throw std::invalid_argument{field.name + ": " + problem.what()};
}

bool is_between_ticks(const indexed_field& field, const std::string& text) {
  if (!field.type.ends_with(":time") || field.type.starts_with("float")) return false;
  bulwark::detail::tick_range range{1, 1, INT64_MIN, INT64_MAX};
  read_tick_length(field.type, range);
  const auto time = bulwark::detail::time_from_json(bulwark::detail::scalar_from_text(text));
  auto earlier = time;
  if (earlier.fraction == std::chrono::nanoseconds::zero()) {
    earlier.seconds -= std::chrono::seconds{1};
    earlier.fraction = std::chrono::seconds{1};
  }
  --earlier.fraction;
  try {
    return bulwark::detail::ticks_of(earlier, range) == bulwark::detail::ticks_of(time, range);
  } catch (const json_mismatch&) {
    return false;  // It is the earliest time that the field can have.
  }
}

}  // namespace bulwark::consensus::keys
