// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "format.hpp"

namespace bulwark::kv::rdb {

/// Reads the numbers and strings of the format, and throws format_error if they are invalid. It allocates
/// memory only for bytes that exist, whatever a length claims.
class input {
 public:
  /// `next_piece` supplies what follows `bytes`, and returns an empty string at the end.
  explicit input(std::string bytes, std::function<std::string()> next_piece = {})
      : piece_{std::move(bytes)}, next_piece_{std::move(next_piece)} {}

  [[nodiscard]] bool at_end();
  /// Returns the number of bytes that were read.
  [[nodiscard]] std::uint64_t position() const { return earlier_bytes_ + offset_; }
  [[nodiscard]] std::uint64_t checksum_so_far() const;

  std::uint8_t byte();
  std::string bytes(std::uint64_t count);
  /// Reads a signed little-endian number of 1 to 8 bytes.
  std::int64_t integer(std::size_t size);
  std::uint64_t length() { return length_after(byte()); }
  /// Reads the rest of a length whose first byte is known.
  std::uint64_t length_after(std::uint8_t first);
  std::string string();
  /// Makes string() refuse compressed data that expands to more than this.
  void limit_expansion(std::uint64_t bytes_max) { expanded_bytes_max_ = bytes_max; }

 private:
  std::string piece_;
  std::function<std::string()> next_piece_;
  std::size_t offset_ = 0;
  std::uint64_t expanded_bytes_max_ = ~std::uint64_t{0};
  std::uint64_t earlier_bytes_ = 0, earlier_checksum_ = 0;
};

}  // namespace bulwark::kv::rdb
