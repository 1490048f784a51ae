// SPDX-License-Identifier: BSD-3-Clause
#include "value_writer.hpp"

#include <array>
#include <bit>

#include "bulwark/actors/core/wire.hpp"
#include "packed_lists.hpp"
#include "src/types/consumer_group.hpp"
#include "src/types/field_table.hpp"
#include "src/types/sorted_set.hpp"

namespace bulwark::kv::rdb {

namespace {

constexpr std::size_t piece_bytes = 4096;

void append_member(std::string& out, const collection& elements, value_kind kind, std::string_view element) {
  if (kind == value_kind::list) return append_string(out, element);
  if (kind == value_kind::sorted_set) {
    const auto [score, name] = scored_member_in(element);
    append_string(out, name);
    return wire_writer{out}.put(std::bit_cast<std::uint64_t>(score));
  }
  const auto [name, value] = field_in(elements, element);
  append_string(out, name);
  if (kind == value_kind::hash) append_string(out, value);
}

void append_id(std::string& out, stream_id id) {
  append_length(out, id.ms);
  append_length(out, id.sequence);
}

std::vector<std::string_view> names_among(const std::vector<std::string_view>& words) {
  std::vector<std::string_view> names;
  for (std::size_t at = 0; at < words.size(); at += 2) names.push_back(words[at]);
  return names;
}

void append_block(std::string& out, const element_sequence& entries, rank_range range) {
  constexpr std::uint64_t none = 0;
  const auto base = stream_id::from_bytes(entries.at(range.begin));
  const auto common_names = names_among(words_of_entry(entries.at(range.begin)));
  listpack_writer items;
  items.add(range.size());
  items.add(none);  // The number of deleted entries.
  items.add(common_names.size());
  for (const auto name : common_names) items.add(name);
  items.add(none);
  for (const auto element : entries.slice(range)) {
    const auto id = stream_id::from_bytes(element);
    const auto words = words_of_entry(element);
    const bool is_common = names_among(words) == common_names;
    const auto before = items.size();
    items.add(is_common ? entry_has_common_fields : none);
    items.add(id.ms - base.ms);
    items.add(id.sequence - base.sequence);
    if (!is_common) items.add(words.size() / 2);
    for (std::size_t at = 0; at < words.size(); ++at)
      if (!is_common || at % 2 == 1) items.add(words[at]);
    items.add(items.size() - before);
  }
  append_string(out, base.bytes());
  append_string(out, items.block());
}

void append_group(std::string& out, const collection& stream, const std::string& name) {
  const consumer_group group{name};
  const auto append_pending = [&](std::optional<std::string_view> consumer) {
    const auto range = group.pending(stream, consumer);
    append_length(out, range.size());
    for (auto rank = range.begin; rank < range.end; ++rank) {
      const auto entry = group.pending_at(stream, rank);
      out += entry.id.bytes();
      if (consumer) continue;
      wire_writer{out}.put(static_cast<std::uint64_t>(entry.delivered_at));
      append_length(out, entry.deliveries);
    }
  };
  const auto position = group.position(stream).value_or(group_position{});
  append_string(out, name);
  append_id(out, position.last_delivered);
  append_length(out, position.entries_read);
  append_pending(std::nullopt);
  const auto consumers = group.consumers(stream);
  append_length(out, consumers.size());
  for (const auto& consumer : consumers) {
    append_string(out, consumer);
    wire_writer{out}.put(static_cast<std::uint64_t>(group.seen_at(stream, consumer).value_or(0)));
    append_pending(consumer);
  }
}

}  // namespace

encoding value_writer::type() const {
  constexpr std::array by_kind{encoding::string, encoding::list, encoding::set,
                               encoding::zset,   encoding::hash, encoding::stream_2};
  return by_kind.at(static_cast<std::size_t>(value_.kind));
}

bool value_writer::append_next(std::string& out) {
  if (value_.kind == value_kind::stream) return append_stream_piece(out);
  if (value_.kind == value_kind::string) {
    append_string(out, value_.value);
    return false;
  }
  const auto& elements = *value_.elements;
  const auto& members = elements.ordered.empty() ? elements.index : elements.ordered;
  if (written_ == 0) append_length(out, members.size());
  const auto enough = out.size() + piece_bytes;
  for (const auto element : members.slice({written_, members.size()})) {
    if (out.size() >= enough) return true;
    append_member(out, elements, value_.kind, element);
    ++written_;
  }
  return false;
}

/// The number of blocks comes first, so all blocks have the same number of entries.
bool value_writer::append_stream_piece(std::string& out) {
  const auto& stream = *value_.elements;
  const auto& entries = stream.ordered;
  const auto per_block =
      std::clamp<std::size_t>(piece_bytes * entries.size() / (entries.bytes() + 1), 1, 100);
  if (written_ == 0) append_length(out, (entries.size() + per_block - 1) / per_block);
  if (written_ < entries.size()) {
    append_block(out, entries, entries.ranks().skip(written_).take(per_block));
    written_ += per_block;
    return true;
  }
  const auto header = header_of(stream);
  append_length(out, entries.size());
  for (const auto id : {header.last, first_entry_id(stream), header.highest_deleted}) append_id(out, id);
  append_length(out, header.entries_added);
  const auto groups = consumer_group::names_in(stream);
  append_length(out, groups.size());
  for (const auto& name : groups) append_group(out, stream, name);
  return false;
}

}  // namespace bulwark::kv::rdb
