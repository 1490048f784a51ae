// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "cluster_contact.hpp"
#include "store_support.hpp"

/// These functions transfer snapshots between machines in hex-encoded pieces. They throw std::exception.
namespace bulwark::cluster {

/// Returns the piece at `offset`, which is empty at the end of the file.
[[nodiscard]] std::string read_piece(const std::filesystem::path& file, std::uint64_t offset);
/// Appends a piece and returns the offset of the next one. Offset 0 truncates the file first.
std::uint64_t write_piece(const std::filesystem::path& file, std::uint64_t offset, const std::string& piece);

/// Makes the node save a snapshot and downloads it. `file` appears only after the download has been verified.
/// The response has the same form as that of `save_state`.
[[nodiscard]] control_answer fetch_state(const store_support& store, cluster_contact& contact,
                                         const std::string& node, const std::string& file,
                                         nlohmann::json request, std::chrono::milliseconds timeout);

/// Replaces the cluster's state with the snapshot in `file`. The cluster must never have had a second node.
exit_code send_state(const store_support& store, const common_options& common, const std::string& file);

}  // namespace bulwark::cluster
