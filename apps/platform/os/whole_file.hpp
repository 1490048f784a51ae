// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace bulwark::cluster {

/// Returns the file's content, or nullopt if it does not exist. Errors: throws failure (unhealthy).
[[nodiscard]] std::optional<std::string> read_whole(const std::filesystem::path& file);

/// Replaces the file atomically, with mode 0600. A crash leaves either the old or the new content. Errors:
/// throws std::system_error.
void write_whole(const std::filesystem::path& file, std::string_view text);

/// Syncs the file, renames it and syncs its new directory. Errors: throws std::system_error.
void rename_durably(const std::filesystem::path& from, const std::filesystem::path& to);

/// Works like write_whole(), but needs no disk space if the file already has this content.
void write_if_changed(const std::filesystem::path& file, std::string_view text);

}  // namespace bulwark::cluster
