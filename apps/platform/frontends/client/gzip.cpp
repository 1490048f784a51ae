// SPDX-License-Identifier: BSD-3-Clause
#include "gzip.hpp"

#include <zlib.h>

#include <array>
#include <memory>
#include <stdexcept>

namespace bulwark::fronts {

std::string gunzip(std::string compressed, std::size_t bytes_max) {
  constexpr int expects_gzip_header = 16;
  z_stream stream{};
  if (::inflateInit2_(&stream, MAX_WBITS + expects_gzip_header, ZLIB_VERSION, sizeof stream) != Z_OK)
    throw std::runtime_error{"there is no memory to decompress it"};
  const std::unique_ptr<z_stream, decltype(&::inflateEnd)> ends_stream{&stream, ::inflateEnd};
  stream.next_in = reinterpret_cast<Bytef*>(compressed.data());
  stream.avail_in = static_cast<uInt>(compressed.size());
  std::string plain;
  std::array<char, 16'384> chunk{};
  while (true) {
    stream.next_out = reinterpret_cast<Bytef*>(chunk.data());
    stream.avail_out = chunk.size();
    const auto result = ::inflate(&stream, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END)
      throw std::runtime_error{"its gzip data is damaged or incomplete"};
    plain.append(chunk.data(), chunk.size() - stream.avail_out);
    if (plain.size() > bytes_max)
      throw std::runtime_error{"it is larger than " + std::to_string(bytes_max) +
                               " bytes once it is decompressed"};
    constexpr Bytef first_byte_of_member = 0x1f;  // Some servers append other bytes, such as a line break.
    if (result == Z_STREAM_END && (stream.avail_in == 0 || *stream.next_in != first_byte_of_member))
      return plain;
    if (result == Z_STREAM_END) ::inflateReset(&stream);
  }
}

}  // namespace bulwark::fronts
