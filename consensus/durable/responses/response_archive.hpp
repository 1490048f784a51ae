// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <optional>

#include "core/rows/row_view.hpp"
#include "response_messages.hpp"

namespace bulwark::consensus::responses {

/// Has the responses that went to disk within some time. They are dropped together, without being read.
struct response_generation {
  std::uint64_t number = 0;
  std::int64_t began_ms = 0;
  std::int64_t expires_ms = 0;  ///< None of them expires later.
  std::uint64_t bytes = 0;
};

/// Keeps track of the responses on disk, which never change there. The name of a row is the byte 'h', the
/// table's ID (u64), the byte 0, the generation (u64), and the request's ID.
///
/// A command cannot read them. Its sender therefore looks for the key first, and the command checks that the
/// response cannot have been stored and have left the memory since then. `position` is the clock for that.
struct response_archive {
  /// A response stays in memory until this many bytes of later ones have been stored.
  static constexpr std::uint64_t recent_bytes = 8u << 20;

  [[nodiscard]] bool is_open() const { return table != 0; }
  /// The entries that are in memory already count as old.
  void open(std::uint64_t id);

  /// Returns the position for an entry of this size that is being stored in memory.
  std::uint64_t advance(std::size_t entry_bytes) { return is_open() ? position += entry_bytes : 0; }
  [[nodiscard]] bool takes(const given_answer& entry) const {
    return entry.status != 0 && entry.position + recent_bytes < position;
  }
  void add(const std::string& id, const given_answer& entry, std::int64_t now_ms, std::int64_t retention_ms,
           rows::row_batch& output);
  void expire(std::int64_t now_ms, rows::row_batch& output);
  void drop_rows(rows::row_batch& output) const;

  /// Returns whether a key that was not found at this position may be on disk.
  [[nodiscard]] bool may_hide_since(std::uint64_t seen) const {
    return !generations.empty() && (seen == 0 || seen < newest_added || seen > position);
  }
  /// Returns the newest response for this ID, which may have expired. Throws rows::damaged_row.
  [[nodiscard]] std::optional<given_answer> find(const std::string& id, const rows::row_view& source) const;
  [[nodiscard]] std::uint64_t stored_bytes() const;

  std::uint64_t table = 0;         ///< This is random, or 0 while everything stays in memory.
  std::uint64_t position = 0;      ///< It counts the bytes that have ever been stored in memory.
  std::uint64_t newest_added = 0;  ///< No response on disk has a higher position.
  std::uint64_t dropped = 0;       ///< The generations below this number are dropped.
  std::vector<response_generation> generations{};
};

}  // namespace bulwark::consensus::responses
