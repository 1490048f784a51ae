// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <compare>
#include <span>
#include <vector>

#include "collection.hpp"

/// In a stream, each element of `ordered` is an ID followed by the fields of that entry. `index` holds the
/// header and the consumer groups.
namespace bulwark::kv {

/// This limit lets every entry fit into a reply.
inline constexpr std::size_t stream_entry_bytes_max = 4u << 20;

struct stream_id {
  static constexpr std::size_t size = 16;
  static constexpr std::uint64_t part_max = ~std::uint64_t{0};

  std::uint64_t ms = 0;
  std::uint64_t sequence = 0;

  static stream_id highest() { return {part_max, part_max}; }
  /// Decodes the first 16 bytes.
  static stream_id from_bytes(std::string_view bytes) {
    return {from_big_endian(bytes), from_big_endian(bytes_after(bytes, 8))};
  }
  [[nodiscard]] std::string bytes() const { return big_endian(ms) + big_endian(sequence); }
  [[nodiscard]] std::string text() const { return std::to_string(ms) + '-' + std::to_string(sequence); }
  /// These two wrap around.
  [[nodiscard]] stream_id next() const { return {sequence == part_max ? ms + 1 : ms, sequence + 1}; }
  [[nodiscard]] stream_id previous() const { return {sequence == 0 ? ms - 1 : ms, sequence - 1}; }

  friend std::strong_ordering operator<=>(const stream_id&,
                                          const stream_id&) = default;  // NOLINT(modernize-use-nullptr)
};

/// Every stream has a header, so a stream without entries is not deleted.
struct stream_header {
  stream_id last{};
  stream_id highest_deleted{};
  std::uint64_t entries_added = 0;
};

[[nodiscard]] stream_header header_of(const collection& stream);
void put_header(collection& stream, const stream_header& header);

/// These return 0-0 if there are no entries.
[[nodiscard]] stream_id first_entry_id(const collection& stream);
[[nodiscard]] stream_id last_entry_id(const collection& stream);
/// Both bounds are included.
[[nodiscard]] rank_range entries_between(const collection& stream, stream_id first, stream_id last);
[[nodiscard]] rank_range entries_after(const collection& stream, stream_id id);

/// `words` are field names and values in turn. @pre id > last_entry_id(stream)
void append_entry(collection& stream, stream_id id, std::span<const std::string_view> words);
[[nodiscard]] std::vector<std::string_view> words_of_entry(std::string_view element);

}  // namespace bulwark::kv
