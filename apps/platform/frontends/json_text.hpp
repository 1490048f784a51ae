// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

#include "bulwark/actors/json_value.hpp"

namespace bulwark {

/// Throws json_mismatch that says where it is no JSON, or that it is nested deeper than 64 levels.
[[nodiscard]] json_value read_json(std::string_view text);

/// On one line. What is no UTF-8 becomes U+FFFD, a number that is not finite null.
[[nodiscard]] std::string json_text_of(const json_value& what);

}  // namespace bulwark
