// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

/// These functions return hexadecimal digits, and are thread-safe.
namespace bulwark::kv {

[[nodiscard]] std::string sha1_of(std::string_view text);
[[nodiscard]] std::string sha256_of(std::string_view text);
[[nodiscard]] std::string random_digits(std::size_t count);

}  // namespace bulwark::kv
