// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <map>

#include "bulwark/consensus/core/snapshot.hpp"
#include "row_view.hpp"

namespace bulwark::consensus::rows {

/// A snapshot with rows as a peer receives it. No piece crosses the border between two of its sections:
///
///     header: mark (8 bytes), size of the snapshot (u64), nonce (u64) | the snapshot's bytes | pages of rows
///
/// A receiver needs the size and the hash first, so everything is read twice. The nonce keeps it from
/// continuing at an offset of another export.
///
/// Threads: One thread uses it at a time. The functions that read rows may wait for the disk.
/// Bounds:  It remembers a few positions per peer, whatever the number of rows.
class row_export {
 public:
  static constexpr std::size_t header_bytes = 24;
  /// Returns the size of the snapshot, or nullopt if the piece is no header.
  [[nodiscard]] static std::optional<std::uint64_t> read_header(std::string_view piece);

  /// `rows` has at least the changes up to the snapshot's slot.
  row_export(const snapshot_id& snapshot, std::shared_ptr<const row_view> rows, std::uint64_t nonce);

  [[nodiscard]] const snapshot_id& snapshot() const { return snapshot_; }
  [[nodiscard]] bool is_in_snapshot(std::uint64_t offset) const {
    return offset >= header_bytes && offset < rows_offset();
  }
  /// Describes what has been measured so far.
  [[nodiscard]] snapshot_id id() const { return {snapshot_.at, measured_.size(), measured_.hash()}; }
  [[nodiscard]] bool is_measured() const { return !unmeasured_; }

  /// These measure the next piece: the first while is_in_snapshot(id().total), and then the second.
  void measure_snapshot(std::string_view piece) { measured_.add(piece); }
  void measure_rows(std::size_t piece_bytes);

  /// Returns the rows at this offset. If the peer cannot have reached it, this returns the header instead.
  [[nodiscard]] snapshot_part read(node_id peer, std::uint64_t offset, std::size_t piece_bytes);

 private:
  struct position {
    std::uint64_t offset = 0;
    std::string name;
  };

  [[nodiscard]] std::uint64_t rows_offset() const { return header_bytes + snapshot_.total; }

  snapshot_id snapshot_;
  std::shared_ptr<const row_view> rows_;
  std::string header_;
  snapshot_hasher measured_;
  std::optional<std::string> unmeasured_ = "";
  std::map<node_id, std::deque<position>> positions_;
};

}  // namespace bulwark::consensus::rows
