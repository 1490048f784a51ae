// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/kv/core/commands.hpp"

/// These functions parse command arguments as Redis does.
namespace bulwark::kv {

inline constexpr std::string_view syntax_error = "ERR syntax error";
inline constexpr std::string_view not_an_integer = "ERR value is not an integer or out of range";

/// Parses a canonical decimal 64-bit integer, which has no plus sign, leading zeros or spaces.
[[nodiscard]] std::optional<std::int64_t> to_integer(std::string_view text);

[[nodiscard]] std::string lowered(std::string_view text);
[[nodiscard]] std::string uppercased(std::string_view text);
/// Truncates the text to the length that an error message may quote.
[[nodiscard]] inline std::string quotable(std::string_view text) { return std::string{text.substr(0, 128)}; }

/// The comparison ignores case.
[[nodiscard]] bool has_word(arguments_view words, std::string_view wanted);
/// Returns whether the arguments are SYNC, ASYNC or empty.
[[nodiscard]] inline bool is_flush_mode(arguments_view words) {
  return words.empty() || (words.size() == 1 && (has_word(words, "sync") || has_word(words, "async")));
}
[[nodiscard]] std::size_t bytes_in(arguments_view words);

/// Matches a glob pattern with `*`, `?`, `[a-z]`, `[^abc]` and backslash escapes. The time is bounded by the
/// product of both lengths.
[[nodiscard]] bool matches(std::string_view pattern, std::string_view text);

/// Splits at each of the `separators`, and omits empty parts.
[[nodiscard]] std::vector<std::string_view> split(std::string_view text, std::string_view separators);

/// Appends a space and the word, quoted in the syntax that redis-cli reads.
void append_quoted(std::string& line, std::string_view word);

}  // namespace bulwark::kv
