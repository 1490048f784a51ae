// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark::fronts {

/// Removes and returns the text before the first separator, which is removed as well.
std::string_view take_until(std::string_view& text, char separator);
[[nodiscard]] std::string_view trim_blanks(std::string_view text);

/// These two throw json_mismatch.
[[nodiscard]] std::string percent_decode(std::string_view text, bool plus_is_space);
[[nodiscard]] std::multimap<std::string, std::string> parse_query(std::string_view target);

/// Returns the `access_token` in the query of a request target, or an empty string.
[[nodiscard]] std::string access_token_in(std::string_view target);

// A pattern has at most one placeholder `{name}` per segment. It may end in `{name...}`, which matches any
// rest.

[[nodiscard]] std::vector<std::string> placeholders_in(std::string_view pattern);
[[nodiscard]] inline bool matches_any_rest(std::string_view pattern) { return pattern.ends_with("...}"); }

/// Returns the values of the placeholders, still percent-encoded, or nothing if the path does not match.
[[nodiscard]] std::optional<std::map<std::string, std::string>> match_path(std::string_view pattern,
                                                                           std::string_view path);

}  // namespace bulwark::fronts
