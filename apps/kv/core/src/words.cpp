// SPDX-License-Identifier: BSD-3-Clause
#include "words.hpp"

#include <algorithm>
#include <charconv>

namespace bulwark::kv {

namespace {

/// `at` must point past the opening bracket, and is moved past the closing bracket.
bool is_in_brackets(std::string_view pattern, std::size_t& at, char character) {
  const bool is_negated = at < pattern.size() && pattern[at] == '^';
  bool is_in = false;
  for (at += is_negated ? 1 : 0; at < pattern.size() && pattern[at] != ']'; ++at) {
    if (pattern[at] == '\\' && at + 1 < pattern.size()) {
      is_in |= pattern[++at] == character;
    } else if (at + 2 < pattern.size() && pattern[at + 1] == '-') {
      const auto [low, high] = std::minmax<unsigned char>(
          {static_cast<unsigned char>(pattern[at]), static_cast<unsigned char>(pattern[at + 2])});
      is_in |= static_cast<unsigned char>(character) >= low && static_cast<unsigned char>(character) <= high;
      at += 2;
    } else {
      is_in |= pattern[at] == character;
    }
  }
  at += at < pattern.size() ? 1 : 0;
  return is_in != is_negated;
}

/// Matches one pattern element against the character, and moves `at` past that element.
bool matches_character(std::string_view pattern, std::size_t& at, char character) {
  const char sign = pattern[at++];
  if (sign == '[') return is_in_brackets(pattern, at, character);
  if (sign == '\\' && at < pattern.size()) return pattern[at++] == character;
  return sign == '?' || sign == character;
}

std::string with_case(std::string_view text, char from, char to) {
  std::string converted{text};
  for (auto& character : converted)
    if (character >= from && character < from + 26) character = static_cast<char>(character - from + to);
  return converted;
}

}  // namespace

std::optional<std::int64_t> to_integer(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (code != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  const bool negative = text.starts_with('-');
  const auto digits = text.substr(negative ? 1 : 0);
  if (digits[0] == '0' && (digits.size() > 1 || negative)) return std::nullopt;
  return number;
}

std::string lowered(std::string_view text) { return with_case(text, 'A', 'a'); }
std::string uppercased(std::string_view text) { return with_case(text, 'a', 'A'); }

bool has_word(arguments_view words, std::string_view wanted) {
  return std::ranges::any_of(words, [&](std::string_view word) { return equal_ignoring_case(word, wanted); });
}

std::size_t bytes_in(arguments_view words) {
  std::size_t bytes = 0;
  for (const auto word : words) bytes += word.size();
  return bytes;
}

bool matches(std::string_view pattern, std::string_view text) {
  constexpr auto none = std::string_view::npos;
  std::size_t at = 0, after_star = none, resumed = 0;
  for (std::size_t read = 0; read < text.size();) {
    if (at < pattern.size() && pattern[at] == '*') {
      after_star = ++at;
      resumed = read;
      if (at == pattern.size()) return true;
    } else if (at < pattern.size() && matches_character(pattern, at, text[read])) {
      ++read;
    } else if (after_star != none) {
      at = after_star;
      read = ++resumed;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', at) == none;
}

std::vector<std::string_view> split(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  for (std::size_t from = 0; (from = text.find_first_not_of(separators, from)) != std::string_view::npos;)
    from += parts.emplace_back(text.substr(from, text.find_first_of(separators, from) - from)).size();
  return parts;
}

void append_quoted(std::string& line, std::string_view word) {
  constexpr std::string_view escaped = "\\\"\n\r\t\a\b", letters = "\\\"nrtab", digits = "0123456789abcdef";
  line += " \"";
  for (const char character : word) {
    const auto byte = static_cast<unsigned char>(character);
    if (const auto at = escaped.find(character); at != std::string_view::npos)
      line += {'\\', letters[at]};
    else if (byte < ' ' || byte > '~')
      line += {'\\', 'x', digits[byte >> 4], digits[byte & 15]};
    else
      line += character;
  }
  line += '"';
}

}  // namespace bulwark::kv
