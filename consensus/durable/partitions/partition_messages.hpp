// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/declared_messages.hpp"
#include "placement/census.hpp"

namespace bulwark::consensus::placement {

BULWARK_FIELDS(replica_summary)

}  // namespace bulwark::consensus::placement

namespace bulwark::consensus::partitions {

/// Carries a message to a table of a partition on another node, or to its replica if `table` is empty.
struct partition_call {
  std::uint32_t partition = 0;
  std::string table{};
  caf::message content{};
};

enum class capture_stage : std::uint8_t { waiting, writing, complete };

struct capture_reply {
  capture_stage stage = capture_stage::waiting;
  std::uint64_t slot = 0;
  std::uint64_t size = 0;
  std::uint64_t hash = 0;
  std::string piece{};
};

/// Makes a node save its replica of a group for a backup, and then reads the result. It may be repeated.
struct capture_request {
  using answer = capture_reply;
  std::uint64_t backup = 0;
  std::uint32_t partition = 0;
  bool needs_cut = true;
  std::uint64_t offset = 0;
  std::uint32_t bytes_max = 0;
};

struct discard_captures {
  std::uint64_t backup = 0;
};

/// Tells the partition manager that the layout or a local replica has changed.
struct partitions_changed {};

}  // namespace bulwark::consensus::partitions

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::placement, 125, node_summary)
BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::partitions, 126, partition_call, capture_request,
                              capture_reply, discard_captures)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::partitions::partitions_changed)
