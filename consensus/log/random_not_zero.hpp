// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <random>

namespace bulwark::consensus {

inline std::uint64_t random_not_zero() {
  std::random_device source;
  const auto high = std::uint64_t{source()};
  return (high << 32 | source()) | 1;
}

}  // namespace bulwark::consensus
