// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "data_messages.hpp"

/// These functions change the collections and files in a key's record, and add the writes of their elements
/// to it.
namespace bulwark::consensus::keys {

inline constexpr std::size_t key_collections_max = 128;  ///< This includes files and uploads.
inline constexpr std::size_t file_chunk_bytes = 128u << 10, file_bytes_max = 64u << 20;
inline constexpr std::int64_t upload_silence_max_ms = 600'000;

struct collection_clock {
  std::int64_t now_ms = 0;
  std::function<std::uint64_t()> next_generation;
};

/// Has the sizes of stored elements by generation and position. An element that is missing has the size 0.
using element_sizes = std::map<std::pair<std::uint64_t, std::int64_t>, std::uint64_t>;

[[nodiscard]] const collection* find_collection(const kept_key& stored, collection_kind kind,
                                                std::string_view name);
/// Returns an empty string if this can name a collection or a file.
[[nodiscard]] std::string check_collection_name(std::string_view name);
[[nodiscard]] std::uint64_t size_of_file(const collection& file);

/// A write replaces a row without reading it, so the host first has to learn its size. This returns the next
/// query for that. An append needs none. `sizes` must include the writes of `before`.
[[nodiscard]] std::optional<key_data::read_elements> next_size_query(
    const kept_key& before, const std::vector<collection_edit>& edits, const element_sizes& sizes);
[[nodiscard]] element_sizes sizes_of_writes(const kept_key& before);

/// Returns the problem, or an empty string. @pre next_size_query() has no query left.
[[nodiscard]] std::string apply_edits(kept_key& stored, std::vector<collection_edit> edits,
                                      const element_sizes& sizes, const collection_clock& clock);
[[nodiscard]] std::string apply_file_step(kept_key& stored, const key_data::file_step& step,
                                          const collection_clock& clock);
/// Hides all collections and files at once. Their elements are erased later.
void retire_all(kept_key& stored, std::int64_t now_ms);

/// Returns the query for the first elements of a collection whose upkeep is due.
[[nodiscard]] std::optional<key_data::read_elements> next_upkeep_query(const kept_key& stored,
                                                                       std::int64_t now_ms);
/// Erases the elements of the reply that are retired or beyond the retention. @pre It has the collection.
void keep_up(kept_key& stored, const key_data::element_page& page, std::int64_t now_ms);

}  // namespace bulwark::consensus::keys
