// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <sstream>
#include <string>
#include <string_view>

/// Small text files of a node that end with a checksum of what stands before it.
namespace bulwark::consensus {

[[nodiscard]] std::string with_checksum(std::string text);
[[nodiscard]] bool has_checksum(std::string_view text);

/// The rest of the next line, if that starts with the key and a blank; else nothing.
[[nodiscard]] std::string take_field(std::istringstream& lines, const std::string& key);

/// Replaces the file durably. A crash leaves it as it was, or as it is to be. Throws std::system_error.
void write_whole(const std::filesystem::path& path, const std::string& contents);

}  // namespace bulwark::consensus
