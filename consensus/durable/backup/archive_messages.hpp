// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_messages.hpp"

/// The node that writes an archive sends these to the backup services.
namespace bulwark::consensus::archive_wire {

struct log_piece {
  std::string slots{};   ///< See logged_slots.hpp. It is empty if nothing more is chosen yet.
  bool is_gone = false;  ///< The log has been truncated beyond the first slot.
};

/// Reads about a megabyte of chosen values, but at least one slot.
struct read_log {
  using answer = log_piece;
  std::uint32_t group = 0;
  std::uint64_t first = 0;
};

/// Works like a capture_request without a cut, but saves all that a replay of the log needs.
struct capture_base {
  using answer = partitions::capture_reply;
  partitions::capture_request request{};
};

}  // namespace bulwark::consensus::archive_wire

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::archive_wire, 220, log_piece, read_log, capture_base)
