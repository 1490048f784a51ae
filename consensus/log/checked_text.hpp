// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <sstream>
#include <string>
#include <string_view>

/// These functions handle small text files whose last line is a checksum of the preceding text.
namespace bulwark::consensus {

[[nodiscard]] std::string with_checksum(std::string text);
[[nodiscard]] bool has_checksum(std::string_view text);

/// Reads the next line and returns its value if it has the form "KEY VALUE". Otherwise returns an empty
/// string.
[[nodiscard]] std::string take_field(std::istringstream& lines, const std::string& key);

/// Replaces the file atomically and durably. Throws std::system_error.
void write_whole(const std::filesystem::path& path, const std::string& contents);

}  // namespace bulwark::consensus
