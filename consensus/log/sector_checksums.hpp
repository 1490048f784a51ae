// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark::consensus {

/// A disk writes a sector either completely or not at all.
inline constexpr std::size_t sector_bytes = 512;

/// Keeps a four-byte checksum for each sector of a file, which is enough to tell whether a write has reached
/// the sector. The checksum is CRC-32C without the two inversions, so a sector of zeros has the checksum 0.
class sector_checksums {
 public:
  static constexpr std::size_t bytes_each = 4;

  /// Describes a file of `file_bytes`. The first checksums are read from `encoded`, and the rest are 0.
  explicit sector_checksums(std::uint64_t file_bytes = 0, std::string_view encoded = {});
  [[nodiscard]] std::string encoded() const;

  /// Records a write of `data` at `offset`, padded with zeros to the end of its last sector. Returns the
  /// number of written sectors whose checksum is unchanged.
  /// @pre The range is within the file. If it starts inside a sector, the rest of that sector holds zeros.
  std::uint32_t write(std::string_view data, std::uint64_t offset);
  /// Records that the sectors that begin in the range have been zeroed.
  void clear(std::uint64_t begin, std::uint64_t end);

  /// Counts the sectors that begin in the range and match their checksum. `contents` is the whole file.
  [[nodiscard]] std::uint64_t matching(std::string_view contents, std::uint64_t begin,
                                       std::uint64_t end) const;

  /// Counts the sectors that begin before `offset`.
  [[nodiscard]] static std::uint64_t sectors_before(std::uint64_t offset) {
    return (offset + sector_bytes - 1) / sector_bytes;
  }

 private:
  std::vector<std::uint32_t> checksums_;
};

}  // namespace bulwark::consensus
