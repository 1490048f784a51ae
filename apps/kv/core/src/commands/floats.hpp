// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <string>

#include "arguments.hpp"

namespace bulwark::kv {

inline constexpr std::size_t float_digits_max = 5 * std::size_t{1024};

/// Rejects NaN.
template <class Float>
std::optional<Float> to_float(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  Float number = 0;
  if (text.size() >= float_digits_max) return std::nullopt;
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative ? 1 : 0);
  const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
  text.remove_prefix(is_hex ? 2 : 0);
  if (text.starts_with('-') || (is_hex && text.find_first_of("iI") != std::string_view::npos))
    return std::nullopt;
  // For "inf", libstdc++ 12 reads on until it finds a zero byte.
  const std::string terminated{text};
  text = terminated;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), number,
                                           is_hex ? std::chars_format::hex : std::chars_format::general);
  if (code != std::errc{} || end != text.data() + text.size() || std::isnan(number)) return std::nullopt;
  return is_negative ? -number : number;
}

/// Formats a score with 17 digits, so that it reads back equal.
inline std::string score_text(double score) {
  std::array<char, 32> digits;
  return {
      digits.data(),
      std::to_chars(digits.data(), digits.data() + digits.size(), score, std::chars_format::general, 17).ptr};
}

/// Formats the result of an increment. Adds the number of computed digits to `work`, as each takes about as
/// long as traversing a key.
inline std::string sum_text(long double sum, std::size_t& work) {
  if (!std::isfinite(sum)) fail("ERR increment would produce NaN or Infinity");
  std::array<char, float_digits_max> digits;
  std::string text{
      digits.data(),
      std::to_chars(digits.data(), digits.data() + digits.size(), sum, std::chars_format::fixed, 17).ptr};
  work += text.size();
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text == "-0" ? "0" : text;
}

}  // namespace bulwark::kv
