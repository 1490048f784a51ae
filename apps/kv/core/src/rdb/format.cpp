// SPDX-License-Identifier: BSD-3-Clause
#include "format.hpp"

#include <array>

#include "src/types/packed_bytes.hpp"

namespace bulwark::kv::rdb {

namespace {

/// The checksum is the reflected CRC-64 with the Jones polynomial.
constexpr auto rdb_crc_of_byte = [] {
  std::array<std::uint64_t, 256> table{};
  for (std::size_t byte = 0; byte < table.size(); ++byte) {
    auto& crc = table[byte] = byte;
    for (int bit = 0; bit < 8; ++bit) crc = crc >> 1 ^ (crc & 1) * 0x95ac9329ac4bc9b5;
  }
  return table;
}();

}  // namespace

std::uint64_t checksum(std::string_view data, std::uint64_t previous) {
  auto crc = previous;
  for (const char byte : data)
    crc = crc >> 8 ^ rdb_crc_of_byte[(crc ^ static_cast<std::uint8_t>(byte)) & 0xff];
  return crc;
}

/// The first bits select a length of 6, 14, 32 or 64 bits. Unlike other numbers, a length is big-endian.
void append_length(std::string& out, std::uint64_t length) {
  if (length >> 6 == 0)
    out += big_endian(length, 1);
  else if (length >> 14 == 0)
    out += big_endian(0x4000 | length, 2);
  else if (length >> 32 == 0)
    out += '\x80' + big_endian(length, 4);
  else
    out += '\x81' + big_endian(length);
}

void append_string(std::string& out, std::string_view text) {
  append_length(out, text.size());
  out += text;
}

}  // namespace bulwark::kv::rdb
