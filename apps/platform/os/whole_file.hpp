// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace bulwark::cluster {

/// None if it is not there. Errors: throws failure (unhealthy).
[[nodiscard]] std::optional<std::string> read_whole(const std::filesystem::path& file);

/// For its owner alone. A crash leaves the old one or the new one. Errors: throws std::system_error.
void write_whole(const std::filesystem::path& file, std::string_view text);

/// Syncs the file, and its new name. Errors: as above.
void rename_durably(const std::filesystem::path& from, const std::filesystem::path& to);

/// Like write_whole(), but it needs no room on the disk if the file has this text already.
void write_if_changed(const std::filesystem::path& file, std::string_view text);

}  // namespace bulwark::cluster
