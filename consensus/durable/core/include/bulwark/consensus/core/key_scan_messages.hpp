// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/consensus/core/key_extension.hpp"
#include "bulwark/consensus/core/migration.hpp"

namespace bulwark::consensus::key_scan {

inline constexpr std::uint32_t page_size_max = 1000;

struct scanned_key {
  std::string key{};
  packed state{};
  std::vector<keys::alarm> reminders{};
};

/// A key whose saved state may be older than a transaction that has committed.
struct key_in_doubt {
  std::string key{};
  std::uint64_t attempt = 0;

  friend bool operator==(const key_in_doubt&, const key_in_doubt&) = default;
};

struct scan_reply {
  std::vector<scanned_key> keys{};
  std::string next{};  ///< If this is not empty, more keys may follow it.
  std::vector<std::string> schemas{};
  /// This covers the range of the page, including keys that have no state yet. It was added in version 6.
  std::vector<key_in_doubt> in_doubt{};

  /// Drops all keys after `last`, which becomes the cursor, unless the page ends earlier or `last` is empty.
  void end_at(const std::string& last);
};

/// Lists the keys that have a saved state, a reminder, a collection or a file, in byte order. The cursor is a
/// key, so it means the same to every table, and the replies of several tables can be merged.
struct scan_query {
  using answer = scan_reply;
  std::string prefix{};
  std::string after{};
  std::uint32_t count = page_size_max;
  migration::shard_mask shards = migration::all_shards;
};

/// This is addressed to a key, and its host deletes the key's state and reminders.
struct erase_key {
  using answer = bool;  ///< This is false if there was nothing to delete.
};

}  // namespace bulwark::consensus::key_scan
