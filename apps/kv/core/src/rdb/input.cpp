// SPDX-License-Identifier: BSD-3-Clause
#include "input.hpp"

#include "src/types/packed_bytes.hpp"

namespace bulwark::kv::rdb {

namespace {

constexpr const char* truncated = "the data ends too early";

/// LZF data alternates between literal bytes and references to earlier output.
std::string decompress(input in, std::uint64_t size) {
  constexpr const char* damaged = "a compressed string is damaged";
  std::string text;
  while (!in.at_end() && text.size() <= size) {
    const std::size_t control = in.byte();
    auto count = control >> 5;
    if (count == 0) {
      text += in.bytes(control + 1);
      continue;
    }
    if (count == 7) count += in.byte();
    const auto distance = ((control & 0x1f) << 8 | in.byte()) + 1;
    require(distance <= text.size(), damaged);
    for (count += 2; count > 0; --count) text += text[text.size() - distance];
  }
  require(text.size() == size, damaged);
  return text;
}

}  // namespace

bool input::at_end() {
  if (offset_ == piece_.size() && next_piece_) {
    earlier_checksum_ = checksum_so_far();
    earlier_bytes_ = position();
    piece_ = next_piece_();
    offset_ = 0;
  }
  return offset_ == piece_.size();
}

std::uint64_t input::checksum_so_far() const {
  return checksum(std::string_view{piece_}.substr(0, offset_), earlier_checksum_);
}

std::uint8_t input::byte() {
  require(!at_end(), truncated);
  return static_cast<std::uint8_t>(piece_[offset_++]);
}

std::string input::bytes(std::uint64_t count) {
  std::string result;
  while (result.size() < count) {
    require(!at_end(), truncated);
    const auto part = std::string_view{piece_}.substr(offset_, count - result.size());
    result += part;
    offset_ += part.size();
  }
  return result;
}

std::int64_t input::integer(std::size_t size) {
  std::uint64_t number = 0;
  for (std::size_t at = 0; at < size; ++at) number = number >> 8 | std::uint64_t{byte()} << 56;
  return static_cast<std::int64_t>(number) >> (64 - 8 * size) % 64;
}

std::uint64_t input::length_after(std::uint8_t first) {
  if (first < 0x40) return first;
  if (first < 0x80) return (first & 0x3fu) << 8 | byte();
  require(first <= 0x81, "a length is invalid");
  const std::size_t size = first == 0x80 ? 4 : 8;
  return from_big_endian(bytes(size), size);
}

std::string input::string() {
  constexpr std::uint8_t one_byte_integer = 0xc0, compressed = 0xc3;
  const auto first = byte();
  if (first >= one_byte_integer && first < compressed)
    return std::to_string(integer(std::size_t{1} << (first - one_byte_integer)));
  if (first != compressed) return bytes(length_after(first));
  const auto compressed_size = length();
  const auto size = length();
  require(size <= expanded_bytes_max_, "a compressed string is too large");
  return decompress(input{bytes(compressed_size)}, size);
}

}  // namespace bulwark::kv::rdb
