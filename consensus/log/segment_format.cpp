// SPDX-License-Identifier: BSD-3-Clause
#include "segment_format.hpp"

#include <algorithm>

#include "all_zero.hpp"
#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "bulwark/consensus/crc32c.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::uint64_t segment_magic = 0x01676f6c6b777562;  // "buwklog" and 1, in file order
constexpr std::uint32_t segment_version = 1;
constexpr std::uint32_t batch_magic = 0x68637462;  // "btch"
constexpr char padding = '\xa5';
constexpr std::size_t crc_bytes = 4;
constexpr std::uint64_t block_bytes = 4096;

struct batch_header {
  std::uint32_t payload_bytes = 0;
  std::uint64_t sequence = 0;
  std::uint32_t unchanged = 0;
  std::uint32_t body_crc = 0;  ///< of payload and padding
};

void encode_batch_header(const batch_header& header, std::uint32_t salt, std::string& out) {
  const auto start = out.size();
  wire_writer writer{out};
  writer.put(batch_magic);
  writer.put(header.payload_bytes);
  writer.put(header.sequence);
  writer.put(header.unchanged);
  writer.put(std::uint32_t{0});
  writer.put(header.body_crc);
  writer.put(crc32c(std::string_view{out}.substr(start), salt));
}

std::optional<batch_header> decode_batch_header(std::string_view encoded, std::uint32_t salt) {
  wire_reader in{encoded.substr(0, batch_header_bytes)};
  batch_header header;
  std::uint32_t magic = 0;
  std::uint32_t reserved = 0;
  std::uint32_t crc = 0;
  if (!in.get(magic) || magic != batch_magic) return std::nullopt;
  if (!in.get(header.payload_bytes) || !in.get(header.sequence) || !in.get(header.unchanged))
    return std::nullopt;
  if (!in.get(reserved) || !in.get(header.body_crc) || !in.get(crc)) return std::nullopt;
  if (crc != crc32c(encoded.substr(0, batch_header_bytes - crc_bytes), salt)) return std::nullopt;
  return header;
}

/// A segment as it is, beside what it held before it was put to use.
class earlier_bytes {
 public:
  earlier_bytes(std::string_view contents, const segment_header& header)
      : contents_{contents},
        header_{header},
        room_{header.reused ? std::min<std::uint64_t>(contents.size(), room_of(header)) : contents.size()} {}

  /// Where the batches end at the latest.
  [[nodiscard]] std::uint64_t room() const { return room_; }

  /// Whether a batch at `begin` has left more sectors as they were than it was to.
  [[nodiscard]] bool show_through(const batch_header& batch, std::uint64_t begin) const {
    auto before = checksums();
    before.clear(begin, zeros_end(header_, begin));
    return before.matching(contents_, begin + 1, begin + batch_bytes(batch.payload_bytes)) > batch.unchanged;
  }

  /// Whether old bytes begin at `end`: the zeros behind the last batch were to be written with it.
  [[nodiscard]] bool begin_at(std::uint64_t end) const {
    return header_.reused && checksums().matching(contents_, end, end + 1) == 1;
  }

  /// Whether nothing was begun behind batches that end at `end`.
  [[nodiscard]] bool are_all_behind(std::uint64_t end) const {
    if (all_zero(contents_.substr(end))) return true;
    const auto old = std::min(zeros_end(header_, end), room_);
    return header_.reused && all_zero(contents_.substr(end, old - end)) &&
           checksums().matching(contents_, old, room_) * sector_bytes == room_ - old;
  }

 private:
  [[nodiscard]] sector_checksums checksums() const {
    return sector_checksums{contents_.size(), contents_.substr(room_)};
  }

  const std::string_view contents_;
  const segment_header& header_;
  const std::uint64_t room_;
};

/// Offset of a later batch than `expected` behind `from`; none is there after a power cut, since only one is
/// written at a time.
std::optional<std::uint64_t> find_batch_behind(std::string_view contents, std::uint64_t from,
                                               std::uint64_t expected, std::uint32_t salt) {
  for (auto at = from; at + batch_header_bytes <= contents.size(); at += batch_header_bytes) {
    const auto header = decode_batch_header(contents.substr(at), salt);
    if (header && header->sequence > expected) return at;
  }
  return std::nullopt;
}

}  // namespace

std::string encode_segment_header(const segment_header& header) {
  std::string out;
  wire_writer writer{out};
  writer.put(segment_magic);
  writer.put(segment_version);
  writer.put(header.node);
  writer.put(header.cluster);
  writer.put(header.number);
  writer.put(header.first);
  writer.put(header.capacity);
  writer.put(header.salt);
  writer.put(std::uint32_t{header.reused ? 1u : 0u});
  writer.put(std::uint32_t{0});
  writer.put(crc32c(out));
  BULWARK_INVARIANT(out.size() == segment_header_bytes);
  return out;
}

std::optional<segment_header> decode_segment_header(std::string_view contents) {
  const auto encoded = contents.substr(0, segment_header_bytes);
  wire_reader in{encoded};
  segment_header header;
  std::uint64_t magic = 0;
  std::uint32_t version = 0;
  std::uint32_t reused = 0;
  std::uint32_t reserved = 0;
  std::uint32_t crc = 0;
  if (!in.get(magic) || magic != segment_magic || !in.get(version) || version != segment_version)
    return std::nullopt;
  in.get(header.node);
  in.get(header.cluster);
  in.get(header.number);
  in.get(header.first);
  in.get(header.capacity);
  in.get(header.salt);
  in.get(reused);
  in.get(reserved);
  header.reused = reused != 0;
  if (!in.get(crc) || crc != crc32c(encoded.substr(0, segment_header_bytes - crc_bytes))) return std::nullopt;
  if (header.reused && checksums_offset(header.capacity) == 0) return std::nullopt;
  return header;
}

std::uint64_t checksums_offset(std::uint64_t capacity) {
  if (capacity % block_bytes != 0) return 0;
  return (capacity - capacity / sector_bytes * sector_checksums::bytes_each) / block_bytes * block_bytes;
}

std::uint64_t zeros_end(const segment_header& header, std::uint64_t end) {
  return header.reused ? std::min(room_of(header), (end / block_bytes + 1) * block_bytes) : header.capacity;
}

std::uint64_t batch_bytes(std::uint64_t payload_bytes) {
  // One byte of padding at least, so that the last sector of a batch is never all zeros.
  const auto least = batch_header_bytes + payload_bytes + 1;
  return (least + batch_header_bytes - 1) / batch_header_bytes * batch_header_bytes;
}

void seal_batch(std::string& out, std::uint64_t sequence, std::uint32_t salt, std::uint64_t offset,
                sector_checksums& checksums) {
  const auto payload_bytes = out.size() - batch_header_bytes;
  BULWARK_INVARIANT(payload_bytes <= UINT32_MAX);
  out.resize(batch_bytes(payload_bytes), padding);
  batch_header header{static_cast<std::uint32_t>(payload_bytes), sequence, 0, 0};
  const auto in_first_sector = std::min(out.size(), sector_bytes - offset % sector_bytes);
  header.unchanged = checksums.write(std::string_view{out}.substr(in_first_sector), offset + in_first_sector);
  header.body_crc = crc32c(std::string_view{out}.substr(batch_header_bytes), salt);
  std::string encoded;
  encode_batch_header(header, salt, encoded);
  out.replace(0, batch_header_bytes, encoded);
  checksums.write(std::string_view{out}.substr(0, in_first_sector), offset);
}

scan_result scan_segment(std::string_view contents, const segment_header& header,
                         const batch_visitor& visit) {
  scan_result result{segment_header_bytes, header.first, false, {}};
  const earlier_bytes earlier{contents, header};
  while (result.end + batch_header_bytes <= earlier.room()) {
    const auto rest = contents.substr(result.end, earlier.room() - result.end);
    if (all_zero(rest.substr(0, batch_header_bytes))) break;
    const auto batch = decode_batch_header(rest, header.salt);
    if (!batch && earlier.begin_at(result.end)) break;
    if (!batch) {
      // A finished batch has bytes behind its header that are not zero; a header that was being written has
      // none.
      result.torn = all_zero(rest.substr(batch_header_bytes - 1));
      if (!result.torn) result.damage = "the header of a batch is damaged";
      return result;
    }
    const auto whole = batch_bytes(batch->payload_bytes);
    if (batch->sequence != result.next || whole > rest.size()) {
      result.damage = "a batch is out of sequence";
      return result;
    }
    const auto body = rest.substr(batch_header_bytes, whole - batch_header_bytes);
    if (crc32c(body, header.salt) != batch->body_crc) {
      result.torn = body.back() == 0 || earlier.show_through(*batch, result.end);
      if (result.torn) break;
      result.damage = "the contents of a batch are damaged";
      return result;
    }
    visit(body.substr(0, batch->payload_bytes), result.end);
    result.end += whole;
    ++result.next;
  }
  result.torn = result.torn || !earlier.are_all_behind(result.end);
  if (result.torn) {
    const auto behind =
        find_batch_behind(contents, result.end + batch_header_bytes, result.next, header.salt);
    if (behind)
      result.damage =
          "a batch is missing or damaged although one follows at offset " + std::to_string(*behind);
  }
  return result;
}

}  // namespace bulwark::consensus
