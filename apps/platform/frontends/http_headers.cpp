// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_headers.hpp"

#include <algorithm>

#include "url_text.hpp"

namespace bulwark {

std::string_view http_headers::value_of(std::string_view name) const {
  for (const auto& [field, value] : *this)
    if (fronts::equal_ignoring_case(field, name)) return value;
  return {};
}

std::string http_headers::bearer_token() const {
  constexpr std::string_view scheme = "Bearer ";
  const auto value = value_of("Authorization");
  if (!fronts::equal_ignoring_case(value.substr(0, scheme.size()), scheme)) return {};
  return std::string{fronts::trim_blanks(value.substr(scheme.size()))};
}

std::string http_headers::cookie(std::string_view name) const {
  for (const auto& [field, value] : *this) {
    if (!fronts::equal_ignoring_case(field, "Cookie")) continue;
    for (std::string_view cookies = value; !cookies.empty();) {
      auto pair = fronts::trim_blanks(fronts::take_until(cookies, ';'));
      if (fronts::take_until(pair, '=') == name) return std::string{pair};
    }
  }
  return {};
}

std::string http_headers::validate() const {
  constexpr std::size_t total_bytes_max = 32u << 10;
  const auto is_control = [](unsigned char byte) { return (byte < ' ' && byte != '\t') || byte == 0x7f; };
  std::size_t bytes = 0;
  for (const auto& [name, value] : *this) {
    bytes += name.size() + value.size();
    if (bytes > total_bytes_max) return "the headers are too large; expected at most 32 KiB";
    if (!detail::is_http_token(name)) return "the name of a header is empty or has an invalid character";
    if (std::ranges::any_of(value, is_control))
      return "the header " + name + " contains a line break or another control character";
    for (const auto* reserved : {"Connection", "Content-Length", "Transfer-Encoding", "Upgrade"})
      if (fronts::equal_ignoring_case(name, reserved))
        return "the header " + name + " is set automatically; leave it out";
  }
  return {};
}

bool detail::is_http_token(std::string_view text) {
  const auto is_visible = [](char character) { return character > ' ' && character <= '~'; };
  return !text.empty() && std::ranges::all_of(text, is_visible) &&
         text.find_first_of("\"(),/:;<=>?@[\\]{}") == std::string_view::npos;
}

}  // namespace bulwark
