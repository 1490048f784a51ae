// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/later.hpp"
#include "bulwark/consensus/log_store.hpp"
#include "bulwark/consensus/node_branches.hpp"

namespace bulwark::consensus {

namespace rows {
class node_storage;
}

namespace partitions {

struct partition_context;
class local_replicas;

/// Returns the text of an error of node_partitions, without its category.
[[nodiscard]] std::string explanation_of(const caf::error& error);

}  // namespace partitions

/// Asks for partitions.
struct partition_request {
  std::uint32_t count = 0;  ///< With 0, the number follows from the size of the cluster.
  std::uint32_t copies = 3;

  /// Returns an empty string if the numbers are valid, and otherwise describes the problem.
  [[nodiscard]] std::string validate() const;
  /// Returns `count`, or else the default for this many nodes.
  [[nodiscard]] std::uint32_t count_for(std::size_t nodes) const;
};

/// What the node registry says about a node.
struct node_placement {
  std::string zone{};
  bool is_retiring = false;
};

struct node_partitions_options {
  /// If this is set, the node partitions the cluster as soon as that is possible.
  std::optional<partition_request> wanted{};
  std::function<node_placement(std::uint32_t node)> placement_of = [](std::uint32_t) {
    return node_placement{};
  };
  std::shared_ptr<rows::node_storage> storage{};  ///< Without this, the node cannot keep keys on disk.
};

enum class replica_health : std::uint8_t { in_sync, catching_up, down };

struct partition_status {
  std::string name;  ///< This is "p0", "p1" and so on, or "jobs".
  std::uint32_t leader = 0;
  std::map<std::uint32_t, replica_health> replicas{};
  std::uint32_t move_source = 0;
  std::uint32_t move_target = 0;
  std::chrono::seconds move_age{};
  bool is_move_stuck = false;
  std::string critical_zone{};  ///< The partition stops if this zone is lost.
  std::uint64_t data_bytes = 0;
  std::uint64_t requests_per_second = 0;
  std::uint64_t shards = 0;  ///< This has a bit for each of its shards of the keyed services.
};

/// Describes the partitions as one node sees them.
struct partition_overview {
  bool has_tables = false;  ///< The program has keyed services or jobs.
  std::uint32_t count =
      0;  ///< This does not count the jobs' partition. It is 0 in a cluster without partitions.
  std::uint32_t wanted_count = 0;  ///< The partitions split until there are this many.
  std::uint32_t copies = 0;
  std::vector<partition_status> partitions{};
  std::vector<std::string> forming_partitions{};  ///< The splits that create these are unfinished.
  std::vector<std::string> migrating_tables{};
  bool is_balanced = false;    ///< No replica and no leadership is about to move.
  bool is_recovering = false;  ///< This node's replicas have not caught up since it started.
};

struct backup_options {
  std::function<std::shared_ptr<snapshot_writer>(slot at)> open;
  /// Takes the newest replicas that are reachable instead of a consistent cut, and so needs no majorities.
  bool is_rescue = false;
  bool skips_lost_partitions = false;  ///< A rescue leaves out the partitions that have no reachable replica.
};

/// Has a slot for each group: "root", and the partitions by their names.
using log_positions = std::map<std::string, std::uint64_t>;

/// Adds partitions to a node; see docs/protocol.md#partitions. All functions are thread-safe after attach().
/// This header is internal and is not installed.
class node_partitions {
 public:
  explicit node_partitions(caf::actor_system& system, node_partitions_options options = {});
  ~node_partitions();
  node_partitions(const node_partitions&) = delete;
  node_partitions& operator=(const node_partitions&) = delete;

  /// Returns the options from which the node's branches must be created.
  [[nodiscard]] node_branches_options extend(node_branches_options options);
  /// Returns the supervisor "partitions". Call this before the application's children are created. Throws
  /// log_failure.
  [[nodiscard]] child attach(const node_branches& branches);

  [[nodiscard]] bool is_partitioned() const;
  [[nodiscard]] partition_overview overview() const;
  /// Returns the zone whose loss would leave these voters without a majority, or an empty string.
  [[nodiscard]] std::string critical_zone(const std::vector<std::uint32_t>& voters) const;
  /// Returns this node's replica of a partition, or null.
  [[nodiscard]] caf::actor replica_of(std::uint32_t partition) const;
  /// Lists the nodes that must not be retired yet, because replicas still have to move away from them.
  [[nodiscard]] std::vector<std::uint32_t> needed_nodes() const;

  /// Creates the partitions. If there are some, and fewer than the request names, they begin to split.
  [[nodiscard]] later<done> enable(const partition_request& request) const;
  /// Deletes a state from all partitions, before it is dropped from the root.
  [[nodiscard]] later<done> drop_state(const std::string& name) const;
  /// Writes a backup of a partitioned cluster; see partitioned_backup.hpp.
  [[nodiscard]] later<snapshot_id> save_backup(backup_options options) const;

  /// Yields the last slot in each of this node's logs.
  [[nodiscard]] later<log_positions> find_log_ends() const;
  /// Goes on removing from this node's files what was deleted or replaced up to these slots. Repeat it until
  /// it yields an empty string; any other says what the node is busy with.
  [[nodiscard]] later<std::string> compact_step(const log_positions& up_to) const;
  /// Lists the copies of data in the data directory that compact_step() does not change. Throws
  /// std::system_error.
  [[nodiscard]] std::vector<std::string> find_leftovers() const;
  /// Returns null unless the node keeps keys on disk.
  [[nodiscard]] const rows::node_storage* used_storage() const;

 private:
  caf::actor_system& system_;
  std::shared_ptr<partitions::partition_context> context_;
  std::shared_ptr<const partitions::local_replicas> replicas_;
};

}  // namespace bulwark::consensus
