// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <vector>

#include "log_index.hpp"

namespace bulwark::consensus {

/// A record that is still needed, and where it lies.
struct needed_record {
  group_id group{};
  slot at{};
  record_location where;
};

/// What to write again at the end of the log, so that its oldest segments can go: of the needed records in
/// them the first ones, `bytes_max` at most, or one. Nothing as long as more than a quarter of what these
/// segments hold is needed, so that each byte written again frees three.
///
/// For groups at rest: they save no snapshots, and a single record of theirs would keep all segments behind
/// it while other groups go on. (Rosenblum, Ousterhout: The design and implementation of a log-structured
/// file system, section 3.4)
///
/// `tail`: the segment that is written to. `segment_bytes`: size of one.
std::vector<needed_record> records_to_move(const log_index& index, std::uint32_t tail,
                                           std::uint64_t segment_bytes, std::uint64_t bytes_max);

/// Returns the first needed records of the segments before `end`: at most `bytes_max`, but at least one if
/// there is any.
std::vector<needed_record> records_before(const log_index& index, std::uint32_t end, std::uint64_t bytes_max);

}  // namespace bulwark::consensus
