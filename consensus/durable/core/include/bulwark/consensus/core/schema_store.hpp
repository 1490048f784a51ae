// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/actors/core/stable_hash.hpp"

namespace bulwark::consensus {

/// Stores each schema of a replicated state's values once. When the store is full, values with further
/// schemas are checked only by their layout (packed::form).
struct schema_store {
  static constexpr std::uint64_t bytes_max = 4u << 20;

  void add(const std::vector<std::string>& schemas) {
    for (const auto& schema : schemas)
      if (bytes + schema.size() <= bytes_max &&
          by_fingerprint.try_emplace(stable_hash_of(schema), schema).second)
        bytes += schema.size();
  }

  /// Adds the schema of a value to those of a reply.
  void collect(const packed& value, std::vector<std::string>& schemas) const {
    const auto found = by_fingerprint.find(value.schema);
    if (found != by_fingerprint.end() && std::ranges::find(schemas, found->second) == schemas.end())
      schemas.push_back(found->second);
  }

  std::map<std::uint64_t, std::string> by_fingerprint{};
  std::uint64_t bytes = 0;
};

}  // namespace bulwark::consensus
