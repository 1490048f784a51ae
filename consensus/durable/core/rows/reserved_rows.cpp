// SPDX-License-Identifier: BSD-3-Clause
#include "reserved_rows.hpp"

#include <algorithm>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/core/wire.hpp"

namespace bulwark::consensus::rows {

namespace {

constexpr std::string_view slot_name = "\xff/slot";
constexpr std::string_view dropped_names_begin = "\xff/dropped/", dropped_names_end = "\xff/dropped0";

constexpr std::string_view tag_names_begin = "\xff/tags/", tag_names_end = "\xff/tags0";

std::string tag_note_name(const std::string& prefix, std::uint64_t tags) {
  std::string name{tag_names_begin};
  wire_writer{name}.write(prefix, tags);
  return name;
}

std::string note_name(const row_range& dropped) {
  std::string name{dropped_names_begin};
  wire_writer{name}.write(dropped.from, dropped.to);
  return name;
}

}  // namespace

void touch_rows(row_batch& batch) { batch.erase("\xff/none"); }

void write_slot(row_batch& batch, slot at) {
  std::string value;
  wire_writer{value}.write(at);
  batch.put(slot_name, value);
}

slot read_slot(const row_view& view) {
  const auto value = view.get(slot_name);
  if (!value) return slot::none;
  if (value->size() != sizeof(slot)) throw damaged_row{"the slot of the rows has an unknown format"};
  return wire_reader{*value}.take<slot>();
}

std::string sortable_number(std::uint64_t value) {
  std::string encoded;
  for (int shift = 56; shift >= 0; shift -= 8) encoded += static_cast<char>(value >> shift & 0xff);
  return encoded;
}

row_range names_with(const std::string& prefix) {
  row_range range{prefix, prefix.substr(0, prefix.find_last_not_of('\xff') + 1)};
  range.to.back() = static_cast<char>(static_cast<unsigned char>(range.to.back()) + 1);
  return range;
}

void drop_range(row_batch& batch, const row_range& range) {
  BULWARK_INVARIANT(range.from < range.to && range.to <= ordinary_names_end);
  batch.put(note_name(range), {});
}

void extend_dropped_range(row_batch& batch, const row_range& dropped, const std::string& to) {
  batch.erase(note_name(dropped));
  drop_range(batch, {dropped.from, to});
}

std::vector<row_range> dropped_ranges(const row_view& view) {
  std::vector<row_range> ranges;
  const auto notes = view.scan({std::string{dropped_names_begin}, std::string{dropped_names_end}});
  while (notes->next()) {
    auto& [from, to] = ranges.emplace_back();
    if (!wire_reader{notes->name().substr(dropped_names_begin.size())}.read(from, to))
      throw damaged_row{"the note of a dropped range has an unknown format"};
  }
  std::ranges::sort(ranges, {}, &row_range::from);
  return ranges;
}

void drop_tags(row_batch& batch, const std::string& prefix, std::uint64_t tags) {
  batch.put(tag_note_name(prefix, tags), {});
}

void forget_dropped_tags(row_batch& batch, const std::string& prefix, std::uint64_t tags) {
  batch.erase(tag_note_name(prefix, tags));
}

std::multimap<std::string, std::uint64_t> dropped_tags(const row_view& view) {
  std::multimap<std::string, std::uint64_t> found;
  const auto notes = view.scan({std::string{tag_names_begin}, std::string{tag_names_end}});
  while (notes->next()) {
    std::string prefix;
    std::uint64_t tags = 0;
    if (!wire_reader{notes->name().substr(tag_names_begin.size())}.read(prefix, tags))
      throw damaged_row{"the note of dropped tags has an unknown format"};
    found.emplace(std::move(prefix), tags);
  }
  return found;
}

bool has_tag(std::string_view value, std::uint64_t tags) {
  const unsigned tag = value.empty() ? 64 : static_cast<unsigned char>(value.front());
  return tag < 64 && (tags >> tag & 1) != 0;
}

}  // namespace bulwark::consensus::rows
