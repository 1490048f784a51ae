// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/consensus/file_layer.hpp"

/// These files are replaced atomically, and begin with a CRC-32C of the rest. All functions throw
/// log_failure.
namespace bulwark::consensus::rows {

void write_checked_file(file_layer& files, const std::filesystem::path& path, std::string_view content);

/// Returns nullopt if the directory has no such file. What it returns is durable, even if its writer crashed.
[[nodiscard]] std::optional<std::string> read_checked_file(file_layer& files,
                                                           const std::filesystem::path& path);

}  // namespace bulwark::consensus::rows
