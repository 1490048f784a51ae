// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <cstdlib>

namespace bulwark::test {

/// Returns the number in the environment variable `name`, or `fallback` if it is not set.
inline std::uint64_t number_from(const char* name, std::uint64_t fallback) {
  const auto* text = std::getenv(name);
  return text ? std::strtoull(text, nullptr, 10) : fallback;
}

}  // namespace bulwark::test
