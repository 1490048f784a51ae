// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark::fronts {

struct path_segment {
  std::string text;      ///< This is decoded.
  std::string spelling;  ///< This is in the normal form of RFC 3986, section 6.2.2.
};

/// A path has one segment after each slash, and none of them is "." or "..".
using url_path = std::vector<path_segment>;

/// Parses the path of a request target. Returns nothing if a % lacks its two hexadecimal digits, and no
/// segments unless the target begins with a slash.
[[nodiscard]] std::optional<url_path> parse_path(std::string_view target);

[[nodiscard]] std::string spelling_of(const url_path& path);

/// Returns the path with the encoded slashes as separators, from the segment `first` on.
[[nodiscard]] url_path split_at_encoded_slashes(const url_path& path, std::size_t first);

}  // namespace bulwark::fronts
