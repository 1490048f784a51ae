// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "bulwark/consensus/core/large_map.hpp"

namespace bulwark::consensus {

/// Stores values until their `expires_ms`, and never evicts one earlier. It has no index by expiry time:
/// sweep() cycles through the table in small steps.
template <class Value>
struct expiring_table {
  /// The approximate memory overhead of an entry, which is counted in addition to its bytes.
  static constexpr std::size_t overhead_bytes = 176;

  [[nodiscard]] const Value* find(const std::string& id, std::int64_t now_ms) const {
    const auto found = entries.find(id);
    return found == entries.end() || found->second.expires_ms <= now_ms ? nullptr : &found->second;
  }

  void put(const std::string& id, Value value) {
    entries.before_change(id);
    const auto [entry, is_new] = entries.try_emplace(id);
    if (!is_new) bytes -= weight(id, entry->second);
    bytes += weight(id, value);
    entry->second = std::move(value);
  }

  /// @pre The table contains `id`.
  void erase(const std::string& id) {
    entries.before_change(id);
    const auto entry = entries.extract(id);
    bytes -= weight(entry.key(), entry.mapped());
  }

  /// Examines the next `steps` entries, and erases those that have expired.
  void sweep(std::int64_t now_ms, std::size_t steps) {
    auto next = entries.lower_bound(sweep_position);
    for (; steps > 0 && next != entries.end(); --steps) {
      const auto& [id, value] = *next++;
      if (value.expires_ms <= now_ms) erase(id);
    }
    sweep_position.clear();
    if (next != entries.end()) sweep_position = next->first;
  }

  static std::size_t weight(const std::string& id, const Value& value) {
    return overhead_bytes + id.size() + value.size();
  }

  large_map<std::string, Value> entries{};
  std::uint64_t bytes = 0;
  std::string sweep_position{};
};

}  // namespace bulwark::consensus
