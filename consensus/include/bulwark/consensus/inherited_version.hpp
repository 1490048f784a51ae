// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

// This header is internal and is not installed.

namespace bulwark::consensus {

/// Makes cluster_version() of an isolated process return what its node has last said. It is thread-safe.
void inherit_cluster_version(std::uint32_t version);

}  // namespace bulwark::consensus
