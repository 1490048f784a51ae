// SPDX-License-Identifier: BSD-3-Clause
#include "packed_lists.hpp"

#include "bulwark/actors/core/wire.hpp"
#include "input.hpp"
#include "src/types/packed_bytes.hpp"

namespace bulwark::kv::rdb {

namespace {

constexpr const char* damaged_list = "a packed list is damaged";
constexpr std::uint8_t end_mark = 0xff;
constexpr std::size_t uncounted = 0xffff;

/// An item of a listpack ends with its size, in a form that can be read backwards.
std::string item_trailer(std::uint64_t size) {
  int groups = size < 0x80 ? 1 : 2;
  while (groups > 1 && (size + 1) >> 7 * groups != 0) ++groups;
  std::string trailer;
  while (groups-- > 0)
    trailer += static_cast<char>((size >> 7 * groups & 0x7f) | (trailer.empty() ? 0 : 0x80));
  return trailer;
}

std::string listpack_value(input& in, std::uint8_t first) {
  if (first < 0x80) return std::to_string(first);
  if (first < 0xc0) return in.bytes(first & 0x3f);
  if (first < 0xf0) {
    const int twelve_bits = (first & 0x0f) << 8 | in.byte();
    if (first >= 0xe0) return in.bytes(twelve_bits);
    return std::to_string(first < 0xd0 ? twelve_bits : twelve_bits - 0x1000);
  }
  if (first == 0xf0) return in.bytes(in.integer(4));
  require(first <= 0xf4, damaged_list);
  return std::to_string(in.integer(first == 0xf4 ? 8 : first - 0xef));
}

std::string listpack_item(input& in, std::uint8_t first, dialect source) {
  const auto begin = in.position() - 1;
  auto value = listpack_value(in, first);
  auto trailer = item_trailer(in.position() - begin);
  // If a size fills all bits of its groups, older servers put an empty group in front, and newer ones do not.
  const auto first_group = in.bytes(1);
  if (source != dialect::redis_7 && trailer.front() == 0 && first_group == "\x7f")
    trailer.replace(0, 2, first_group);
  require(first_group + in.bytes(trailer.size() - 1) == trailer, damaged_list);
  return value;
}

/// An item of a ziplist starts with the size of its predecessor.
std::string ziplist_item(input& in, std::uint8_t first) {
  if (first == 0xfe) in.integer(4);
  const auto form = in.byte();
  if (form <= 0x80) return in.bytes(in.length_after(form));
  for (const auto& [integer_form, size] : {std::pair{0xfe, 1}, {0xc0, 2}, {0xf0, 3}, {0xd0, 4}, {0xe0, 8}})
    if (form == integer_form) return std::to_string(in.integer(size));
  require(form >= 0xf1 && form <= 0xfd, damaged_list);
  return std::to_string(form - 0xf1);
}

/// `unused_bytes` lie between the size and the count in the header.
std::vector<std::string> read_items(std::string block, std::size_t unused_bytes, const auto& read_item) {
  const auto size = std::ssize(block);
  input in{std::move(block)};
  require(in.integer(4) == size, damaged_list);
  in.bytes(unused_bytes);
  const auto count = static_cast<std::uint16_t>(in.integer(2));
  std::vector<std::string> items;
  for (auto first = in.byte(); first != end_mark; first = in.byte()) items.push_back(read_item(in, first));
  require(in.at_end() && (count == uncounted || count == items.size()), damaged_list);
  return items;
}

}  // namespace

std::vector<std::string> read_listpack(std::string block, dialect source) {
  return read_items(std::move(block), 0,
                    [source](input& in, std::uint8_t first) { return listpack_item(in, first, source); });
}

std::vector<std::string> read_ziplist(std::string block) {
  return read_items(std::move(block), 4, ziplist_item);
}

std::vector<std::string> read_intset(std::string block) {
  input in{std::move(block)};
  const auto width = in.integer(4);
  const auto count = in.integer(4);
  require(width == 2 || width == 4 || width == 8, damaged_list);
  std::vector<std::string> items;
  while (!in.at_end()) items.push_back(std::to_string(in.integer(width)));
  require(std::ssize(items) == count, damaged_list);
  return items;
}

void listpack_writer::add(std::string_view text) {
  const auto begin = items_.size();
  if (text.size() < 0x40)
    items_ += big_endian(0x80 | text.size(), 1);
  else if (text.size() < 0x1000)
    items_ += big_endian(0xe000 | text.size(), 2);
  else
    wire_writer{items_}.write(std::uint8_t{0xf0}, static_cast<std::uint32_t>(text.size()));
  items_ += text;
  finish_item(begin);
}

void listpack_writer::add(std::uint64_t number) {
  const auto begin = items_.size();
  if (number < 0x80)
    items_ += static_cast<char>(number);
  else
    wire_writer{items_}.write(std::uint8_t{0xf4}, number);
  finish_item(begin);
}

void listpack_writer::finish_item(std::size_t begin) {
  items_ += item_trailer(items_.size() - begin);
  ++count_;
}

std::string listpack_writer::block() const {
  std::string header;
  wire_writer{header}.write(static_cast<std::uint32_t>(items_.size() + 7),
                            static_cast<std::uint16_t>(std::min(count_, uncounted)));
  return header + items_ + static_cast<char>(end_mark);
}

}  // namespace bulwark::kv::rdb
