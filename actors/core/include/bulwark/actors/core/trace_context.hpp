// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace bulwark::request_tracing {

/// Identifies a span within its trace, as W3C Trace Context does. The default value stands for no trace.
struct trace_context {
  std::uint64_t trace_high = 0;
  std::uint64_t trace_low = 0;
  std::uint64_t span = 0;
  bool is_sampled = false;

  explicit operator bool() const noexcept { return (trace_high | trace_low) != 0; }

  /// These return lowercase hexadecimal text, or an empty string if there is no trace.
  [[nodiscard]] std::string trace_id() const;
  [[nodiscard]] std::string traceparent() const;
};

/// Returns 16 digits, or an empty string for 0.
[[nodiscard]] std::string span_id_text(std::uint64_t span);

/// Returns no trace if the header is invalid.
[[nodiscard]] trace_context parse_traceparent(std::string_view header);

}  // namespace bulwark::request_tracing
