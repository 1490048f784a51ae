// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string_view>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/wire.hpp"

namespace bulwark::kv {

/// This hash determines the order of scans, and therefore the results of scripts and evictions. It must be
/// the same on all platforms, and must never change.
inline std::uint64_t hash_of(std::string_view key) {
  std::uint64_t hash = key.size();
  wire_reader in{key};
  for (std::uint64_t word = 0; in.left() >= sizeof word && in.get(word);)
    hash = random_stream::at(hash ^ word);
  std::uint64_t rest = 0;
  for (const char byte : key.substr(key.size() - in.left()))
    rest = rest << 8 | static_cast<unsigned char>(byte);
  return random_stream::at(hash ^ rest);
}

}  // namespace bulwark::kv
