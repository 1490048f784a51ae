// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

#include "bulwark/actors/json_value.hpp"

namespace bulwark {

/// Parses JSON. Throws json_mismatch with the position of a syntax error, or if nesting exceeds 64 levels.
[[nodiscard]] json_value read_json(std::string_view text);

/// Returns an empty string if the member is missing or is no string.
[[nodiscard]] std::string text_member(const json_value& object, std::string_view name);

/// Estimates the memory that JSON or a form takes once it is parsed, apart from its strings.
[[nodiscard]] std::size_t parsed_size_of(std::string_view text);

/// Returns whether the text has an equals sign, and does not begin like JSON that could contain one.
[[nodiscard]] bool looks_like_form(std::string_view text);

[[nodiscard]] bool is_utf8(const std::string& text);

/// Formats JSON on one line. Invalid UTF-8 becomes U+FFFD, and a non-finite number becomes null.
[[nodiscard]] std::string json_text_of(const json_value& value);

}  // namespace bulwark
