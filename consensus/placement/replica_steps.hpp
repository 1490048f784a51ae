// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <vector>

#include "bulwark/consensus/core/configuration.hpp"
#include "bulwark/consensus/core/replica_options.hpp"
#include "partition_map.hpp"

namespace bulwark::consensus::placement {

/// A node stores this beside the log of each replica. It suffices to restart the replica without the root
/// group.
struct replica_record {
  assignment assigned{};
  std::vector<assignment> founders{};  ///< The replica must not run while this is empty.
};

/// Returns the record of an empty replica. It must never take over a disk ID from the map, because that disk
/// may have voted.
[[nodiscard]] replica_record new_record(const assignment& assigned, disk_id random_id);

enum class node_step : std::uint8_t {
  none,
  create,         ///< Store a new_record().
  register_disk,  ///< Send register_replica to the root group.
  start,          ///< Store the map's founders in the record, and then run the replica.
  seed,           ///< Clone the parent's replica once that has given the shards away, and then start.
  erase,          ///< Stop the replica, and delete its record and then its data.
};

/// Returns what the node `self` should do next about a partition. The map may be of any age, for example
/// while the node replays the root's log.
[[nodiscard]] node_step next_node_step(const partition_map& map, std::uint32_t index, node_id self,
                                       const std::optional<replica_record>& stored);

/// Returns `options` with the identity of the replica and the initial voters of its group.
[[nodiscard]] replica_options with_identity(replica_options options, const replica_record& stored);

struct leader_state {
  node_id self{};
  configuration group{};
  slot applied{};
  bool is_map_current = false;  ///< The node follows a leader of the root group and has caught up with it.
};

/// The leader of a partition attempts these in order, before its replica applies anything else. It may ignore
/// their outcomes, because the next call of next_leader_steps() repeats whatever is still needed.
struct leader_steps {
  std::optional<reported_configuration> report{};
  std::optional<change_members> change{};
  node_id transfer_to = node_id::none;
};

[[nodiscard]] leader_steps next_leader_steps(const partition& entry, const leader_state& leader);

}  // namespace bulwark::consensus::placement
