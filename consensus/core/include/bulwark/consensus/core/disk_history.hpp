// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {

/// A point in the history of a disk. The count grows with each start of a process, and while the log is
/// written.
struct disk_position {
  std::uint64_t start = 0;  ///< A random number that the process drew when it started.
  std::uint64_t count = 0;

  friend bool operator==(const disk_position&, const disk_position&) = default;
};

/// The positions that a disk has passed. A copy of the disk lacks those that the original reached later,
/// however often the copy is started. See docs/protocol.md#copied-disks.
class disk_history {
 public:
  static constexpr std::size_t starts_max = 32;

  /// Moves to the next position, as the process with this random number.
  void advance(std::uint64_t start);
  /// The count is 0 before the first start.
  [[nodiscard]] disk_position position() const;
  /// Also returns true for a position that is too old to tell.
  [[nodiscard]] bool has_passed(const disk_position& position) const;

  void write(wire_writer& out) const;
  void read(wire_reader& in);

 private:
  std::uint64_t forgotten_count_ = 0;
  std::vector<disk_position> starts_;  ///< The last position of each start, oldest first.
};

/// The last position at which a disk of another node was seen.
struct disk_sighting {
  disk_id disk{};
  disk_position position{};

  friend bool operator==(const disk_sighting&, const disk_sighting&) = default;
};

/// The disks of one node, the most recently seen last.
using disk_sightings = std::vector<disk_sighting>;

void write_sightings(wire_writer& out, const disk_sightings& sightings);
[[nodiscard]] disk_sightings read_sightings(wire_reader& in);

/// Returns whether this disk was seen at a position that its history lacks.
[[nodiscard]] bool is_outdated(disk_id disk, const disk_history& history, const disk_sightings& sightings);

/// What a node stores about its own disk and those of its peers.
struct disk_memory {
  disk_history own{};
  std::map<node_id, disk_sightings> peers{};

  /// Keeps the last 4 disks of up to 64 nodes. Returns whether anything changed.
  bool remember(node_id peer, const disk_sighting& sighting);

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static std::optional<disk_memory> decode(std::string_view encoded);
};

}  // namespace bulwark::consensus
