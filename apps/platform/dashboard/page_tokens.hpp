// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "node/operation_table.hpp"

/// Tokens authorize operations from the dashboard. Each node stores their fingerprints in its data directory,
/// so they work without a quorum and after a restart.
namespace bulwark::node {

/// Returns the operations `page_token` and `revoke_page_tokens`. Both always run in the control socket's
/// thread, which serializes their writes.
[[nodiscard]] std::vector<admin_operation> page_token_operations(const std::filesystem::path& data);

/// Returns the user for whom the token was issued, or nothing if it is unknown or has expired.
[[nodiscard]] std::optional<std::string> holder_of_page_token(const std::filesystem::path& data,
                                                              const std::string& secret);

}  // namespace bulwark::node
