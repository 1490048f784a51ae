// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <string_view>

namespace bulwark::detail {

/// Unlike std::tolower(), this does not depend on the locale.
[[nodiscard]] constexpr char lowercase_letter(char letter) {
  return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
}

/// Returns whether two texts differ only in the case of ASCII letters. Use this instead of Beast's iequals(),
/// which reads past the end of both texts in Boost 1.81.
inline bool equal_ignoring_case(std::string_view first, std::string_view second) {
  return std::equal(first.begin(), first.end(), second.begin(), second.end(),
                    [](char left, char right) { return lowercase_letter(left) == lowercase_letter(right); });
}

}  // namespace bulwark::detail
