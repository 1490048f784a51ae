// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

/// The tokens by which the page may change things. Each node keeps their fingerprints in its data, so they
/// count without a quorum and behind a restart.
namespace bulwark::node {

/// Answers `page_token` and `revoke_page_tokens`. Blocks; by one thread at a time.
[[nodiscard]] nlohmann::json change_page_tokens(const std::filesystem::path& data,
                                                const nlohmann::json& request);

/// Whom it was made for; none if it is not known, or has ended.
[[nodiscard]] std::optional<std::string> holder_of_page_token(const std::filesystem::path& data,
                                                              const std::string& secret);

}  // namespace bulwark::node
