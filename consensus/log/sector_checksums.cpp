// SPDX-License-Identifier: BSD-3-Clause
#include "sector_checksums.hpp"

#include <algorithm>
#include <array>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "bulwark/consensus/crc32c.hpp"

namespace bulwark::consensus {
namespace {

/// Of a sector with `piece` at `at` and zeros around it. Those in front change nothing.
std::uint32_t print_of(std::string_view piece, std::size_t at = 0) {
  static constexpr std::array<char, sector_bytes> zeros{};
  const auto crc = crc32c(piece, ~std::uint32_t{0});
  const auto behind = sector_bytes - at - piece.size();
  return ~(behind == 0 ? crc : crc32c({zeros.data(), behind}, crc));
}

}  // namespace

sector_checksums::sector_checksums(std::uint64_t file_bytes, std::string_view encoded)
    : prints_(sectors_before(file_bytes)) {
  wire_reader in{encoded};
  for (std::size_t i = 0; i < std::min(prints_.size(), encoded.size() / bytes_each); ++i) in.get(prints_[i]);
}

std::string sector_checksums::encoded() const {
  std::string out;
  out.reserve(prints_.size() * bytes_each);
  wire_writer writer{out};
  for (const auto print : prints_) writer.put(print);
  return out;
}

std::uint32_t sector_checksums::write(std::string_view data, std::uint64_t offset) {
  BULWARK_INVARIANT(sectors_before(offset + data.size()) <= prints_.size());
  std::uint32_t kept = 0;
  for (auto sector = offset / sector_bytes, at = offset % sector_bytes; !data.empty(); ++sector, at = 0) {
    const auto piece = data.substr(0, sector_bytes - at);
    // The print of two pieces is the exclusive or of theirs.
    const auto print = print_of(piece, at) ^ (at > 0 ? prints_[sector] : 0);
    kept += print == prints_[sector] ? 1 : 0;
    prints_[sector] = print;
    data.remove_prefix(piece.size());
  }
  return kept;
}

void sector_checksums::clear(std::uint64_t begin, std::uint64_t end) {
  const auto last = std::min<std::uint64_t>(sectors_before(end), prints_.size());
  for (auto sector = sectors_before(begin); sector < last; ++sector) prints_[sector] = 0;
}

std::uint64_t sector_checksums::matching(std::string_view contents, std::uint64_t begin,
                                         std::uint64_t end) const {
  BULWARK_INVARIANT(end <= contents.size() && sectors_before(end) <= prints_.size());
  std::uint64_t found = 0;
  for (auto sector = sectors_before(begin); sector < sectors_before(end); ++sector)
    found += print_of(contents.substr(sector * sector_bytes, sector_bytes)) == prints_[sector] ? 1 : 0;
  return found;
}

}  // namespace bulwark::consensus
