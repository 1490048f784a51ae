// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

/// These functions encode the parts of an element. The encodings are stored on disk. No input makes them read
/// out of bounds.
namespace bulwark::kv {

/// Returns the bytes from `offset` on, which may be none.
inline std::string_view bytes_after(std::string_view bytes, std::size_t offset) {
  return bytes.substr(std::min(offset, bytes.size()));
}

/// Big-endian numbers sort like their bytes.
inline std::string big_endian(std::uint64_t number, std::size_t size = 8) {
  std::string bytes(size, '\0');
  for (; size > 0; number >>= 8) bytes[--size] = static_cast<char>(number);
  return bytes;
}

/// Missing bytes count as zeros.
inline std::uint64_t from_big_endian(std::string_view bytes, std::size_t size = 8) {
  std::uint64_t number = 0;
  for (std::size_t at = 0; at < size; ++at)
    number = number << 8 | (at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0);
  return number;
}

/// Encodes a length in seven bits per byte.
inline std::string length_prefix(std::size_t length) {
  std::string prefix;
  for (; length >= 0x80; length >>= 7) prefix += static_cast<char>(length | 0x80);
  prefix += static_cast<char>(length);
  return prefix;
}

inline void append_packed(std::string& out, std::string_view text) {
  out.append(length_prefix(text.size())).append(text);
}

/// Removes the output of one append_packed() from the front, and returns its text.
inline std::string_view take_packed(std::string_view& bytes) {
  std::size_t length = 0;
  for (int shift = 0; !bytes.empty() && shift < 64; shift += 7) {
    const std::size_t byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    length |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  const auto text = bytes.substr(0, length);
  bytes.remove_prefix(text.size());
  return text;
}

}  // namespace bulwark::kv
