// SPDX-License-Identifier: BSD-3-Clause
#include "url_text.hpp"

#include <algorithm>
#include <charconv>

namespace bulwark::fronts {

std::string_view take_until(std::string_view& text, char separator) {
  const auto head = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), head.size() + 1));
  return head;
}

std::string_view trim_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

std::string ascii_lowercase(std::string_view text) {
  std::string lowered{text};
  for (auto& letter : lowered) letter = detail::lowercase_letter(letter);
  return lowered;
}

bool is_unreserved(unsigned char byte) {
  return (byte < 128 && std::isalnum(byte) != 0) || byte == '-' || byte == '_' || byte == '.' || byte == '~';
}

std::string percent_encode(std::string_view text, bool (*is_kept)(unsigned char)) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string encoded;
  for (const unsigned char byte : text) {
    if (is_kept(byte)) {
      encoded += static_cast<char>(byte);
    } else {
      encoded.append({'%', digits[byte / 16], digits[byte % 16]});
    }
  }
  return encoded;
}

std::optional<char> escaped_byte(std::string_view text) {
  if (text.size() < 3 || text.front() != '%') return std::nullopt;
  unsigned char byte = 0;
  if (std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr != text.data() + 3) return std::nullopt;
  return static_cast<char>(byte);
}

std::string percent_decode(std::string_view text, bool plus_is_space) {
  std::string decoded;
  while (!text.empty()) {
    const auto escaped = escaped_byte(text);
    decoded += escaped.value_or(text.front() == '+' && plus_is_space ? ' ' : text.front());
    text.remove_prefix(escaped ? 3 : 1);
  }
  return decoded;
}

url_parameters parse_form(std::string_view text) {
  url_parameters parameters;
  while (!text.empty()) {
    auto pair = take_until(text, '&');
    if (pair.empty()) continue;
    auto name = percent_decode(take_until(pair, '='), true);
    parameters.emplace(std::move(name), percent_decode(pair, true));
  }
  return parameters;
}

url_parameters parse_query(std::string_view target) {
  take_until(target, '?');
  return parse_form(target);
}

std::string access_token_in(std::string_view target) {
  const auto found = parse_query(target).extract("access_token");
  return found ? found.mapped() : "";
}

std::vector<std::string> placeholders_in(std::string_view pattern) {
  std::vector<std::string> names;
  for (take_until(pattern, '{'); !pattern.empty(); take_until(pattern, '{')) {
    auto name = take_until(pattern, '}');
    names.emplace_back(take_until(name, '.'));
  }
  return names;
}

}  // namespace bulwark::fronts
