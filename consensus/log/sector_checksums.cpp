// SPDX-License-Identifier: BSD-3-Clause
#include "sector_checksums.hpp"

#include <algorithm>
#include <array>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "bulwark/consensus/crc32c.hpp"

namespace bulwark::consensus {
namespace {

/// Returns the checksum of a sector that has `piece` at offset `start` and zeros elsewhere. Leading zeros do
/// not affect the checksum.
std::uint32_t sector_checksum_of(std::string_view piece, std::size_t start = 0) {
  static constexpr std::array<char, sector_bytes> zeros{};
  const auto crc = crc32c(piece, ~std::uint32_t{0});
  const auto trailing_zeros = sector_bytes - start - piece.size();
  return ~(trailing_zeros == 0 ? crc : crc32c({zeros.data(), trailing_zeros}, crc));
}

}  // namespace

sector_checksums::sector_checksums(std::uint64_t file_bytes, std::string_view encoded)
    : checksums_(sectors_before(file_bytes)) {
  wire_reader in{encoded};
  for (std::size_t i = 0; i < std::min(checksums_.size(), encoded.size() / bytes_each); ++i)
    in.get(checksums_[i]);
}

std::string sector_checksums::encoded() const {
  std::string out;
  out.reserve(checksums_.size() * bytes_each);
  wire_writer writer{out};
  for (const auto checksum : checksums_) writer.put(checksum);
  return out;
}

std::uint32_t sector_checksums::write(std::string_view data, std::uint64_t offset) {
  BULWARK_INVARIANT(sectors_before(offset + data.size()) <= checksums_.size());
  std::uint32_t unchanged = 0;
  for (auto sector = offset / sector_bytes, start = offset % sector_bytes; !data.empty();
       ++sector, start = 0) {
    const auto piece = data.substr(0, sector_bytes - start);
    // The checksum of a sector with two pieces is the XOR of their checksums.
    const auto checksum = sector_checksum_of(piece, start) ^ (start > 0 ? checksums_[sector] : 0);
    unchanged += checksum == checksums_[sector] ? 1 : 0;
    checksums_[sector] = checksum;
    data.remove_prefix(piece.size());
  }
  return unchanged;
}

void sector_checksums::clear(std::uint64_t begin, std::uint64_t end) {
  const auto last = std::min<std::uint64_t>(sectors_before(end), checksums_.size());
  for (auto sector = sectors_before(begin); sector < last; ++sector) checksums_[sector] = 0;
}

std::uint64_t sector_checksums::matching(std::string_view contents, std::uint64_t begin,
                                         std::uint64_t end) const {
  BULWARK_INVARIANT(end <= contents.size() && sectors_before(end) <= checksums_.size());
  std::uint64_t matches = 0;
  for (auto sector = sectors_before(begin); sector < sectors_before(end); ++sector)
    matches += sector_checksum_of(contents.substr(sector * sector_bytes, sector_bytes)) == checksums_[sector]
                   ? 1
                   : 0;
  return matches;
}

}  // namespace bulwark::consensus
