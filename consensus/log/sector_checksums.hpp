// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark::consensus {

/// What a disk writes whole or not at all.
inline constexpr std::size_t sector_bytes = 512;

/// What the sectors of a file hold, in four bytes each: enough to tell whether a write has reached one. The
/// print of a sector is its CRC-32C without the two inversions, so that of zeros is zero.
class sector_checksums {
 public:
  static constexpr std::size_t bytes_each = 4;

  /// Of a file of so many zeros; the first ones are those of `encoded`.
  explicit sector_checksums(std::uint64_t file_bytes = 0, std::string_view encoded = {});
  [[nodiscard]] std::string encoded() const;

  /// `data` is written at `offset`, and zeros from its end to that of its last sector. Returns how many
  /// sectors keep their print. @pre it lies in the file; a first sector that it begins within is zeros from
  /// there on
  std::uint32_t write(std::string_view data, std::uint64_t offset);
  /// Zeros are written to the sectors that begin in the range.
  void clear(std::uint64_t begin, std::uint64_t end);

  /// How many of the sectors that begin in the range have their print in `contents`, the whole file.
  [[nodiscard]] std::uint64_t matching(std::string_view contents, std::uint64_t begin,
                                       std::uint64_t end) const;

  /// How many sectors begin before `offset`.
  [[nodiscard]] static std::uint64_t sectors_before(std::uint64_t offset) {
    return (offset + sector_bytes - 1) / sector_bytes;
  }

 private:
  std::vector<std::uint32_t> prints_;
};

}  // namespace bulwark::consensus
