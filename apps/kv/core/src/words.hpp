// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/kv/core/commands.hpp"

/// Reading the arguments of commands as Redis does.
namespace bulwark::kv {

inline constexpr std::string_view syntax_error = "ERR syntax error";
inline constexpr std::string_view not_an_integer = "ERR value is not an integer or out of range";

/// A decimal 64-bit integer written the one canonical way: no sign but '-', no leading zeros, no blanks.
[[nodiscard]] std::optional<std::int64_t> to_integer(std::string_view text);

[[nodiscard]] std::string lowered(std::string_view text);
[[nodiscard]] std::string raised(std::string_view text);
/// Cut to what an error may repeat.
[[nodiscard]] inline std::string quotable(std::string_view text) { return std::string{text.substr(0, 128)}; }

/// In any case.
[[nodiscard]] bool has_word(arguments_view words, std::string_view wanted);
/// SYNC or ASYNC, or nothing.
[[nodiscard]] inline bool is_flush_mode(arguments_view words) {
  return words.empty() || (words.size() == 1 && (has_word(words, "sync") || has_word(words, "async")));
}
[[nodiscard]] std::size_t bytes_in(arguments_view words);

/// With `*`, `?`, `[a-z]`, `[^abc]` and a backslash. Takes at most the product of both lengths.
[[nodiscard]] bool matches(std::string_view pattern, std::string_view text);

/// Splits at each of the characters in `at`, and leaves out empty parts.
[[nodiscard]] std::vector<std::string_view> split(std::string_view text, std::string_view at);

}  // namespace bulwark::kv
