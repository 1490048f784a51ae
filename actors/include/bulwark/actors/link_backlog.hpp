// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

// This header is internal and is not installed.

namespace bulwark {

/// Returns whether messages from `peer` to `node` are late only because they wait for a busy link.
[[nodiscard]] bool has_incoming_backlog(std::uint32_t node, std::uint32_t peer);

}  // namespace bulwark
