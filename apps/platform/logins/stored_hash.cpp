// SPDX-License-Identifier: BSD-3-Clause
#include "stored_hash.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "frontends/url_text.hpp"

namespace bulwark::logins {

namespace {

bool is_base64_of(std::string_view text, std::size_t bytes_min) {
  const auto is_digit = [](unsigned char digit) {
    return std::isalnum(digit) || digit == '+' || digit == '/';
  };
  return text.size() * 3 / 4 >= bytes_min && text.size() % 4 != 1 && std::ranges::all_of(text, is_digit);
}

/// Returns 0 unless the list, such as "m=8,t=1", has a number under that name.
std::uint32_t number_named(std::string_view name, std::string_view list) {
  while (!list.empty()) {
    auto value = fronts::take_until(list, ',');
    if (fronts::take_until(value, '=') != name) continue;
    std::uint32_t number = 0;
    const auto* end = value.data() + value.size();
    return std::from_chars(value.data(), end, number).ptr == end ? number : 0;
  }
  return 0;
}

}  // namespace

std::optional<stored_hash> stored_hash::parse(const std::string& text) {
  std::string_view rest = text;
  const auto next = [&rest] { return std::string{fronts::take_until(rest, '$')}; };
  if (!next().empty()) return std::nullopt;
  stored_hash hash{.algorithm = next()};
  if ((hash.algorithm != "argon2id" && hash.algorithm != "argon2i") || next() != "v=19") return std::nullopt;
  const auto parameters = next();
  hash.memory_kib = number_named("m", parameters);
  hash.passes = number_named("t", parameters);
  hash.lanes = number_named("p", parameters);
  hash.salt = next();
  hash.digest = rest;
  const bool has_valid_cost = std::ranges::count(parameters, ',') == 2 && hash.passes > 0 && hash.lanes > 0 &&
                              hash.memory_kib / 8 >= hash.lanes;
  if (!has_valid_cost || !is_base64_of(hash.salt, 8) || !is_base64_of(hash.digest, 16)) return std::nullopt;
  return hash;
}

std::string stored_hash::text() const {
  return '$' + algorithm + "$v=19$m=" + std::to_string(memory_kib) + ",t=" + std::to_string(passes) +
         ",p=" + std::to_string(lanes) + '$' + salt + '$' + digest;
}

}  // namespace bulwark::logins
