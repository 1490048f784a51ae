// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/json_value.hpp"

#include <cmath>

namespace bulwark {

void json_mismatch::within(std::string_view outer) {
  field_ = std::string{outer} + (field_.empty() || field_.starts_with('[') ? "" : ".") + field_;
  text_ = field_ + ": " + problem_;
}

std::uint64_t detail::whole_number_in(const json_value& json, std::int64_t min, std::uint64_t max) {
  const auto* as_signed = std::get_if<std::int64_t>(&json.is);
  const auto* as_unsigned = std::get_if<std::uint64_t>(&json.is);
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

double detail::number_in(const json_value& json, double max) {
  if (const auto* as_signed = std::get_if<std::int64_t>(&json.is)) return static_cast<double>(*as_signed);
  if (const auto* as_unsigned = std::get_if<std::uint64_t>(&json.is))
    return static_cast<double>(*as_unsigned);
  const auto number = expect_json<double>(json, "a number");
  if (std::abs(number) > max) throw json_mismatch{"expected a smaller number"};
  return number;
}

void detail::no_json_for(std::string_view type) {
  throw std::invalid_argument{std::string{type} +
                              " has no JSON representation; use numbers, strings, lists, maps with string "
                              "keys, and structs that BULWARK_MESSAGES or BULWARK_FIELDS names"};
}

json_value detail::schema_with(const char* type, json_value::object keywords) {
  keywords.insert(keywords.begin(), {"type", {std::string{type}}});
  return {std::move(keywords)};
}

}  // namespace bulwark
