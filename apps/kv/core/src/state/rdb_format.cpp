// SPDX-License-Identifier: BSD-3-Clause
#include "rdb_format.hpp"

#include <array>
#include <utility>

#include "bulwark/actors/core/wire.hpp"

namespace bulwark::kv {

namespace {

enum class rdb_mark : std::uint8_t { string = 0, library = 245, expires_at = 252, database = 254, end = 255 };

/// The checksum is the reflected CRC-64 with the Jones polynomial.
constexpr auto rdb_crc_of_byte = [] {
  std::array<std::uint64_t, 256> table{};
  for (std::size_t byte = 0; byte < table.size(); ++byte) {
    auto& crc = table[byte] = byte;
    for (int bit = 0; bit < 8; ++bit) crc = crc >> 1 ^ (crc & 1) * 0x95ac9329ac4bc9b5;
  }
  return table;
}();

std::uint64_t rdb_crc(std::string_view data, std::uint64_t crc) {
  for (const char byte : data)
    crc = crc >> 8 ^ rdb_crc_of_byte[(crc ^ static_cast<std::uint8_t>(byte)) & 0xff];
  return crc;
}

}  // namespace

rdb_writer::rdb_writer() : ready_{"REDIS0010"} {}

void rdb_writer::add_library(std::string_view code) {
  wire_writer{ready_}.write(rdb_mark::library);
  put_string(code);
}

void rdb_writer::add_string(std::string_view key, std::string_view value,
                            std::optional<std::int64_t> expiry) {
  wire_writer out{ready_};
  if (!std::exchange(has_keys_, true)) out.write(rdb_mark::database, std::uint8_t{0});
  if (expiry) out.write(rdb_mark::expires_at, static_cast<std::uint64_t>(*expiry));
  out.write(rdb_mark::string);
  put_string(key);
  put_string(value);
}

void rdb_writer::finish() {
  wire_writer out{ready_};
  out.write(rdb_mark::end);
  out.put(rdb_crc(ready_, checksum_));
}

std::string rdb_writer::take(std::size_t bytes_max) {
  auto taken = ready_.substr(0, bytes_max);
  ready_.erase(0, taken.size());
  checksum_ = rdb_crc(taken, checksum_);
  return taken;
}

/// The first two bits select a length of 6, 14 or 32 bits. Unlike other numbers, the length is big-endian.
void rdb_writer::put_string(std::string_view text) {
  const std::uint64_t size = text.size();
  const auto [tag, bytes] = [size] {
    if (size < 1u << 6) return std::pair{0x00ull, 1};
    if (size < 1u << 14) return std::pair{0x4000ull, 2};
    return std::pair{0x8000000000ull, 5};
  }();
  for (int at = bytes - 1; at >= 0; --at) ready_.push_back(static_cast<char>((tag | size) >> 8 * at));
  ready_ += text;
}

}  // namespace bulwark::kv
