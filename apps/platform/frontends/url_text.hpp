// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/ascii_case.hpp"

namespace bulwark::fronts {

/// Removes and returns the text before the first separator, which is removed as well.
std::string_view take_until(std::string_view& text, char separator);
[[nodiscard]] std::string_view trim_blanks(std::string_view text);

[[nodiscard]] std::string ascii_lowercase(std::string_view text);
using detail::equal_ignoring_case;

/// Returns whether RFC 3986 allows the character anywhere in a URL.
[[nodiscard]] bool is_unreserved(unsigned char byte);
[[nodiscard]] std::string percent_encode(std::string_view text, bool (*is_kept)(unsigned char));
/// Returns the byte if the text begins with % and two hexadecimal digits.
[[nodiscard]] std::optional<char> escaped_byte(std::string_view text);
/// A % without two hexadecimal digits stands for itself, as it does for browsers.
[[nodiscard]] std::string percent_decode(std::string_view text, bool plus_is_space);

using url_parameters = std::multimap<std::string, std::string>;
/// Parses application/x-www-form-urlencoded text.
[[nodiscard]] url_parameters parse_form(std::string_view text);
[[nodiscard]] url_parameters parse_query(std::string_view target);

/// Returns the `access_token` in the query of a request target, or an empty string.
[[nodiscard]] std::string access_token_in(std::string_view target);

// A pattern has at most one placeholder `{name}` per segment. It may end in `{name...}`, which matches any
// rest.

[[nodiscard]] std::vector<std::string> placeholders_in(std::string_view pattern);
[[nodiscard]] inline bool matches_any_rest(std::string_view pattern) { return pattern.ends_with("...}"); }

}  // namespace bulwark::fronts
