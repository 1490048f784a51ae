// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <vector>

namespace bulwark::node {

struct memory_use {
  const char* source;  ///< Names what sets the limit, as in "its cgroup".
  std::uint64_t used;
  std::uint64_t limit;

  [[nodiscard]] double share() const { return static_cast<double>(used) / static_cast<double>(limit); }
};

/// Measures the process against each of its limits. The first entry has the resident memory. It is
/// thread-safe.
[[nodiscard]] std::vector<memory_use> memory_uses();

/// Implements is_memory_short(). It measures at most every few milliseconds, and is thread-safe.
[[nodiscard]] bool is_near_memory_limit();

}  // namespace bulwark::node
