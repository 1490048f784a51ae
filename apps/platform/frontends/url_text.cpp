// SPDX-License-Identifier: BSD-3-Clause
#include "url_text.hpp"

#include <algorithm>
#include <charconv>

#include "bulwark/actors/json_value.hpp"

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

std::string percent_decode(std::string_view text, bool plus_is_space) {
  std::string decoded;
  for (std::size_t index = 0; index < text.size(); ++index) {
    unsigned char byte = text[index] == '+' && plus_is_space ? ' ' : static_cast<unsigned char>(text[index]);
    if (byte == '%') {
      const auto digits = text.substr(index + 1, 2);
      if (std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr - digits.data() != 2)
        throw json_mismatch{"the URL has a % without two hexadecimal digits"};
      index += 2;
    }
    decoded += static_cast<char>(byte);
  }
  return decoded;
}

std::multimap<std::string, std::string> parse_query(std::string_view target) {
  std::multimap<std::string, std::string> parameters;
  take_until(target, '?');
  while (!target.empty()) {
    auto pair = take_until(target, '&');
    auto name = percent_decode(take_until(pair, '='), true);
    parameters.emplace(std::move(name), percent_decode(pair, true));
  }
  return parameters;
}

std::string access_token_in(std::string_view target) try {
  const auto found = parse_query(target).extract("access_token");
  return found ? found.mapped() : "";
} catch (const json_mismatch&) {
  return {};  // The route reports the invalid URL.
}

std::vector<std::string> placeholders_in(std::string_view pattern) {
  std::vector<std::string> names;
  for (take_until(pattern, '{'); !pattern.empty(); take_until(pattern, '{')) {
    auto name = take_until(pattern, '}');
    names.emplace_back(take_until(name, '.'));
  }
  return names;
}

std::optional<std::map<std::string, std::string>> match_path(std::string_view pattern,
                                                             std::string_view path) {
  std::map<std::string, std::string> values;
  while (!pattern.empty()) {
    const auto literal = take_until(pattern, '{');
    if (!path.starts_with(literal)) return std::nullopt;
    path.remove_prefix(literal.size());
    if (pattern.empty()) break;
    auto name = take_until(pattern, '}');
    auto value = path;
    if (!name.ends_with("...")) {
      const auto suffix = pattern.substr(0, pattern.find('/'));
      value = path.substr(0, path.find('/'));
      if (value.size() <= suffix.size()) return std::nullopt;
      value.remove_suffix(suffix.size());
    }
    values.emplace(take_until(name, '.'), value);
    path.remove_prefix(value.size());
  }
  if (!path.empty()) return std::nullopt;
  return values;
}

}  // namespace bulwark::fronts
