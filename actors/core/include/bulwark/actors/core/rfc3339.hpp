// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace bulwark::detail {

/// A time with more range than a count of nanoseconds has.
struct precise_time {
  std::chrono::sys_seconds seconds{};
  std::chrono::nanoseconds fraction{};  ///< This is at least zero, and less than a second.
};

/// Formats the time in UTC with 0, 3, 6 or 9 decimals. Times outside the years 0 to 9999 are clamped.
[[nodiscard]] std::string format_rfc3339(precise_time time);
/// Accepts any offset, and ignores decimals after the ninth. A leap second counts as the next second.
[[nodiscard]] std::optional<precise_time> parse_rfc3339(std::string_view text);

}  // namespace bulwark::detail
