// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/one_line.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>

namespace bulwark {

namespace {

bool is_plain(char c) { return c >= 0x20 && c < 0x7f; }

struct code_point {
  std::uint32_t value = 0;
  std::size_t bytes = 0;  ///< This is 0 if the text does not begin with valid UTF-8.
};

code_point first_code_point(std::string_view text) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  if (byte(0) < 0x80) return {byte(0), 1};
  std::size_t size = 2;
  if (byte(0) >= 0xe0) size = 3;
  if (byte(0) >= 0xf0) size = 4;
  if (byte(0) < 0xc2 || byte(0) > 0xf4 || text.size() < size) return {};
  std::uint32_t value = byte(0) & (0x7fU >> size);
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return {};
    value = value << 6 | (byte(i) & 0x3fU);
  }
  const bool is_overlong = (size == 3 && value < 0x800) || (size == 4 && value < 0x10000);
  const bool is_character = value <= 0x10ffff && (value < 0xd800 || value > 0xdfff);
  return is_overlong || !is_character ? code_point{} : code_point{value, size};
}

/// Matches control characters, line and paragraph separators, and bidirectional formatting characters.
bool needs_escape(std::uint32_t c) {
  return c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0x200e || c == 0x200f || (c >= 0x2028 && c <= 0x202e) ||
         (c >= 0x2066 && c <= 0x2069);
}

void append_escape(std::string& out, std::uint32_t c) {
  switch (c) {
    case '\n': out += "\\n"; return;
    case '\r': out += "\\r"; return;
    case '\t': out += "\\t"; return;
    default: break;
  }
  char text[16];
  std::snprintf(text, sizeof text, c < 0x100 ? "\\x%02x" : "\\u%04x", static_cast<unsigned>(c));
  out += text;
}

}  // namespace

void append_one_line(std::string& out, std::string_view text, std::string_view kept) {
  while (!text.empty()) {
    const auto plain = static_cast<std::size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
    out += text.substr(0, plain);
    text.remove_prefix(plain);
    if (text.empty()) return;
    const auto [value, bytes] = first_code_point(text);
    if (bytes == 0)
      append_escape(out, static_cast<unsigned char>(text.front()));
    else if (needs_escape(value) && !kept.contains(text.front()))
      append_escape(out, value);
    else
      out += text.substr(0, bytes);
    text.remove_prefix(std::max<std::size_t>(bytes, 1));
  }
}

std::string one_line(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  append_one_line(out, text);
  return out;
}

std::string harmless(std::string_view text) {
  std::string out;
  append_one_line(out, text, "\n\t");
  return out;
}

}  // namespace bulwark
