// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "bulwark/actors/core/packed_value.hpp"

namespace bulwark::consensus::keys {

// The first three types came with version 9 of a key table. They are stored in logs and snapshots, so fields
// may only be appended.

enum class collection_kind : std::uint8_t {
  items,
  file,     ///< Its elements are the chunks of the file.
  upload,   ///< It becomes a file when its last chunk has arrived.
  retired,  ///< Nothing shows it any more, and its host is erasing its elements.
};

/// Describes a collection in the record of its key. Each element is a row of its own.
struct collection {
  collection_kind kind = collection_kind::items;
  std::string name{};
  std::uint64_t generation = 0;  ///< The names of its rows have this number, which is never used again.
  std::int64_t first = 1;        ///< No element is below this position.
  std::int64_t last = 0;         ///< This is the highest position that it has ever had, and at least 0.
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;  ///< This includes the overhead of each element.
  /// These two are the retention. Zero stands for no limit.
  std::uint64_t count_max = 0;
  std::int64_t age_max_ms = 0;
  std::int64_t upkeep_ms = 0;  ///< Unless this is 0, the host looks for elements to erase at this time.
  // These three describe a file.
  std::uint64_t upload = 0;
  std::string content_type{};
  std::int64_t stored_ms = 0;

  friend bool operator==(const collection&, const collection&) = default;
};

/// The approximate overhead of an element, which is counted in addition to its bytes.
inline constexpr std::size_t element_overhead_bytes = 64;

struct element_write {
  [[nodiscard]] std::size_t size() const noexcept { return element_overhead_bytes + value.size(); }

  std::uint64_t generation = 0;
  std::int64_t position = 0;
  packed value{};  ///< An empty `form` erases the element.
  std::int64_t stored_ms = 0;

  friend bool operator==(const element_write&, const element_write&) = default;
};

/// Says what a handler has done to one collection.
struct collection_edit {
  collection_kind kind = collection_kind::items;
  std::string name{};
  bool is_cleared = false;                    ///< The handler has cleared it before the other changes.
  std::map<std::int64_t, packed> elements{};  ///< An empty `form` erases the element.
  std::int64_t last = 0;  ///< This counts even an element that the handler has erased again.
  /// This replaces `count_max` and `age_max_ms`.
  std::optional<std::pair<std::uint64_t, std::int64_t>> retention{};
  /// Has the original times of elements that come from a backup.
  std::map<std::int64_t, std::int64_t> stored_ms{};
};

}  // namespace bulwark::consensus::keys
