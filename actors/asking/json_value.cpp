// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/json_value.hpp"

#include <cmath>

namespace bulwark {

void json_mismatch::within(std::string_view outer) {
  field_ = std::string{outer} + (field_.empty() || field_.starts_with('[') ? "" : ".") + field_;
  text_ = field_ + ": " + problem_;
}

std::uint64_t detail::whole_number_in(const json_value& from, std::int64_t least, std::uint64_t most) {
  const auto* any = std::get_if<std::int64_t>(&from.is);
  const auto* natural = std::get_if<std::uint64_t>(&from.is);
  if (any && *any >= least && std::cmp_less_equal(*any, most)) return static_cast<std::uint64_t>(*any);
  if (natural && *natural <= most) return *natural;
  // JSON Schema counts 4.0 as an integer. From 2^53 on, digits may have been lost.
  if (const auto* real = std::get_if<double>(&from.is);
      real && std::abs(*real) < 0x1p53 && std::trunc(*real) == *real) {
    const auto whole = static_cast<std::int64_t>(*real);
    if (whole >= least && std::cmp_less_equal(whole, most)) return static_cast<std::uint64_t>(whole);
  }
  throw json_mismatch{"expected a whole number, " + std::to_string(least) + " to " + std::to_string(most)};
}

double detail::number_in(const json_value& from, double most) {
  if (const auto* any = std::get_if<std::int64_t>(&from.is)) return static_cast<double>(*any);
  if (const auto* natural = std::get_if<std::uint64_t>(&from.is)) return static_cast<double>(*natural);
  const auto number = expect_json<double>(from, "a number");
  if (std::abs(number) > most) throw json_mismatch{"expected a smaller number"};
  return number;
}

void detail::no_json_for(std::string_view type) {
  throw std::invalid_argument{std::string{type} +
                              " has no form in JSON; expected numbers, texts, lists, maps with texts as "
                              "keys, and structs that BULWARK_MESSAGES or BULWARK_FIELDS names"};
}

json_value detail::schema_with(const char* type, json_value::object more) {
  more.insert(more.begin(), {"type", {std::string{type}}});
  return {std::move(more)};
}

}  // namespace bulwark
