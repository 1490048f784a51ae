// SPDX-License-Identifier: BSD-3-Clause
#include "stream.hpp"

namespace bulwark::kv {

namespace {

constexpr std::string_view header_key = "h";

}  // namespace

stream_header header_of(const collection& stream) {
  const auto saved = stream.index.find(header_key).value_or("");
  return {stream_id::from_bytes(saved), stream_id::from_bytes(bytes_after(saved, stream_id::size)),
          from_big_endian(bytes_after(saved, 2 * stream_id::size))};
}

void put_header(collection& stream, const stream_header& header) {
  stream.index.put(header_key,
                   header.last.bytes() + header.highest_deleted.bytes() + big_endian(header.entries_added));
}

stream_id first_entry_id(const collection& stream) { return stream_id::from_bytes(stream.ordered.at(0)); }

stream_id last_entry_id(const collection& stream) {
  return stream_id::from_bytes(stream.ordered.at(stream.ordered.size() - 1));
}

rank_range entries_between(const collection& stream, stream_id first, stream_id last) {
  return {stream.ordered.lower_bound(first.bytes()), entries_after(stream, last).begin};
}

rank_range entries_after(const collection& stream, stream_id id) {
  return {stream.ordered.with_prefix(id.bytes()).end, stream.ordered.size()};
}

void append_entry(collection& stream, stream_id id, std::span<const std::string_view> words) {
  auto element = id.bytes();
  for (const auto word : words) append_packed(element, word);
  stream.ordered.push_back(element);
}

std::vector<std::string_view> words_of_entry(std::string_view element) {
  std::vector<std::string_view> words;
  for (auto rest = bytes_after(element, stream_id::size); !rest.empty();) words.push_back(take_packed(rest));
  return words;
}

}  // namespace bulwark::kv
