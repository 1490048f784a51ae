// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>

namespace bulwark {

/// Returns the milliseconds since the Unix epoch, by this machine's clock. In a test cluster, it is the
/// node's virtual clock.
[[nodiscard]] std::int64_t unix_ms();

}  // namespace bulwark
