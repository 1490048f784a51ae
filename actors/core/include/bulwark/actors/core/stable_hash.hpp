// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string_view>

namespace bulwark {

/// Computes the 64-bit FNV-1a hash. Fingerprints are stored, so this function must never change.
[[nodiscard]] constexpr std::uint64_t stable_hash_of(std::string_view bytes) noexcept {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return hash;
}

}  // namespace bulwark
