// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <unordered_map>

#include "saved_entry.hpp"

namespace bulwark::kv {

/// Holds what a keyspace needs to return to an earlier state. Old collections share their memory with the
/// current ones.
struct undo_log {
  std::uint64_t revision = 0;  ///< The revision of the keyspace in that state.
  /// A key without an entry did not exist.
  std::unordered_map<std::string, std::optional<keyspace::entry>> old_entries{};
  /// The size of the keys that did not exist. The size of the others is bounded by that of the keyspace.
  std::uint64_t new_key_bytes = 0;

  /// Is called before each change of a key. `old` is null if the key does not exist.
  void remember(std::string_view key, const record* old) {
    const auto [place, is_first_change] = old_entries.try_emplace(std::string{key});
    if (!is_first_change) return;
    if (old)
      place->second = copy_of(*old);
    else
      new_key_bytes += key.size() + keyspace::overhead_bytes;
  }
};

}  // namespace bulwark::kv
