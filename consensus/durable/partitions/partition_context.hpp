// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/consensus/node_partitions.hpp"
#include "partitions/partition_directory.hpp"
#include "partitions/partition_files.hpp"
#include "storage/actors/node_storage.hpp"

namespace bulwark::consensus::partitions {

/// A replicated state of the library that moves into partitions.
struct movable_table {
  std::string name;
  bool has_keys = false;  ///< Otherwise it has jobs.
  replicated_state (*make_state)(std::string name) = nullptr;
};

/// Holds what the partition actors of a node share. It does not change once they run.
struct partition_context {
  node_partitions_options options{};
  std::shared_ptr<partition_directory> directory{};
  std::vector<movable_table> tables{};
  /// Creates the machine of a group's replica, which keeps its rows in this place.
  std::function<std::unique_ptr<state_machine>(std::uint32_t, const rows::replica_place&,
                                               const machine_builder&)>
      make_machine{};
  /// Gives a replica of a new partition its first state; see migration/seeding.hpp.
  std::function<later<done>(const std::shared_ptr<const partition_context>&, std::uint32_t, group_id)>
      seed_replica{};
  /// Returns the ID that this node's replica of a group has in its log, if there is such a replica.
  std::function<std::optional<group_id>(std::uint32_t)> log_group_of{};
  /// Returns `backups`. Without partitions, that service runs only once this has been called.
  std::function<caf::actor()> local_backups{};

  // These come from the node's branches.
  node_branches_options node{};
  std::optional<services> names{};
  std::shared_ptr<const peer_directory> peers{};
  std::shared_ptr<const member_board> board{};
  std::shared_ptr<disk_identity_store> disk{};
  caf::actor root_log{};

  // These are stable references.
  caf::actor manager{}, exchange{}, log{}, replicas{}, backups{};
  std::map<std::string, caf::actor> query_routers{};

  [[nodiscard]] std::filesystem::path log_directory() const { return partition_log_in(node.log); }
  [[nodiscard]] rows::replica_place place_of(std::uint32_t partition, group_id log_group) const {
    return partition_place(node.log, node.self.cluster, directory->shards(), partition, log_group);
  }
  /// Lists this node and its peers, without those that an operator has removed.
  [[nodiscard]] std::vector<std::uint32_t> nodes() const;

  /// Submits a command once to a partition or to the root, and yields the state machine's reply.
  [[nodiscard]] later<std::string> submit_to(std::uint32_t partition, bytes command) const;
  /// Does the same for a control command, and fails unless that takes effect.
  [[nodiscard]] later<done> control(std::uint32_t partition, bytes command) const;
};

using context_ptr = std::shared_ptr<const partition_context>;

/// Returns an error that allows a retry.
[[nodiscard]] caf::error temporary_error(const std::string& text);

}  // namespace bulwark::consensus::partitions
