// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "cluster_contact.hpp"

/// Saved states on their way between machines, in pieces of hexadecimal digits. All throw std::exception.
namespace bulwark::cluster {

/// Empty behind the end of the file.
[[nodiscard]] std::string read_piece(const std::filesystem::path& file, std::uint64_t offset);
/// At the end of the file, which offset 0 begins anew. Returns the offset of the next.
std::uint64_t write_piece(const std::filesystem::path& file, std::uint64_t offset, const std::string& piece);

/// Has the node save its state, and brings that to `file`, which appears once it is found whole. The answer
/// is that to `save_state`.
[[nodiscard]] control_answer fetch_state(cluster_contact& by, const std::string& node,
                                         const std::string& file, std::chrono::milliseconds limit);

/// Gives a cluster that has never had a second node the state in `file`, in place of its own.
exit_code send_state(const common_options& common, const std::string& file);

}  // namespace bulwark::cluster
