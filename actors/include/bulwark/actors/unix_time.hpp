// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>

namespace bulwark {

/// Returns the milliseconds since the Unix epoch, by this machine's clock.
[[nodiscard]] inline std::int64_t unix_ms() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::floor<std::chrono::milliseconds>(since).count();
}

}  // namespace bulwark
