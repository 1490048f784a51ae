// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>

namespace bulwark::node {

/// Returns "x86_64", "aarch64" or the like. INCRBYFLOAT and the arithmetic of scripts depend on it.
[[nodiscard]] std::string processor_architecture();

/// Records the architecture in a data directory, and returns whether a node has run there before. Throws
/// std::runtime_error if that node had another architecture.
bool claim_for_architecture(const std::filesystem::path& data);

}  // namespace bulwark::node
