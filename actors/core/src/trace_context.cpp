// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/trace_context.hpp"

#include <charconv>

namespace bulwark::request_tracing {

namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";

void write_hex(std::uint64_t number, char* out) {
  for (int shift = 60; shift >= 0; shift -= 4) *out++ = hex_digits[number >> shift & 15];
}

}  // namespace

std::string trace_context::trace_id() const {
  if (!*this) return {};
  std::string text(32, '0');
  write_hex(trace_high, text.data());
  write_hex(trace_low, text.data() + 16);
  return text;
}

std::string trace_context::traceparent() const {
  if (!*this) return {};
  return "00-" + trace_id() + '-' + span_id_text(span) + (is_sampled ? "-01" : "-00");
}

std::string span_id_text(std::uint64_t span) {
  if (span == 0) return {};
  std::string text(16, '0');
  write_hex(span, text.data());
  return text;
}

trace_context parse_traceparent(std::string_view header) {
  constexpr std::size_t length = 55;
  if (header.size() < length || header.starts_with("ff")) return {};
  // Later versions may append fields.
  if (header.size() > length && (header.starts_with("00") || header[length] != '-')) return {};
  for (std::size_t index = 0; index < length; ++index) {
    const bool is_separator = index == 2 || index == 35 || index == 52;
    const auto allowed = is_separator ? "-" : hex_digits;
    if (!allowed.contains(header[index])) return {};
  }
  const auto number_at = [&](std::size_t offset, std::size_t digits) {
    std::uint64_t number = 0;
    std::from_chars(header.data() + offset, header.data() + offset + digits, number, 16);
    return number;
  };
  const trace_context context{number_at(3, 16), number_at(19, 16), number_at(36, 16),
                              (number_at(53, 2) & 1) != 0};
  return context && context.span != 0 ? context : trace_context{};
}

}  // namespace bulwark::request_tracing
