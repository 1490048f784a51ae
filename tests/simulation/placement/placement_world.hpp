// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "checked_group.hpp"
#include "placement/planner.hpp"
#include "placement/replica_steps.hpp"

namespace bulwark::test {

struct placement_scenario {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 3;
  std::uint32_t partitions = 4;
  std::uint32_t copies = 3;
  std::uint32_t zones = 1;
  duration replace_after = std::chrono::seconds{5};
};

/// A cluster whose root group replicates the partition map, and whose nodes create, move and erase replicas
/// as the placement rules say, under a constant load.
///
/// All groups run the real Paxos core. The nodes 1 to 3 vote in the root group, which takes no snapshots, so
/// a restarted node sees every earlier map again. Failure detection is modelled: the planner is told which
/// nodes it cannot reach.
class placement_world {
 public:
  using node_id = consensus::node_id;

  explicit placement_world(const placement_scenario& scenario);

  node_id join();
  void kill(node_id id);
  void restart(node_id id);
  /// Kills the node and deletes its replicas of all partitions.
  void lose_partitions(node_id id);
  /// Sets how the planner sees the node while it is reachable.
  void set_condition(node_id id, consensus::placement::node_condition condition);

  /// Returns false if the time runs out or a check fails.
  bool run_until(const std::function<bool()>& is_done, duration limit);
  void run_for(duration time);
  /// Runs until nothing is left to plan, the groups and disks match the map, and every partition serves.
  /// Returns what is wrong, or an empty string.
  [[nodiscard]] std::string settle(duration limit = std::chrono::seconds{120});

  /// Returns the newest map that any node has seen.
  [[nodiscard]] const consensus::placement::partition_map& map() const { return newest_map_; }
  [[nodiscard]] std::size_t replicas_on(node_id id) const;
  [[nodiscard]] node_id leader_of(const checked_group& group) const;
  [[nodiscard]] std::uint64_t total(std::uint64_t checked_group::*counter) const;

  shared_network network;
  checked_group root;
  std::map<std::uint32_t, checked_group> groups;
  /// Counts changes of the map, of replica records, and of the configurations that replicas store and apply.
  std::uint64_t steps = 0;

 private:
  struct node {
    consensus::placement::node_info info;
    std::vector<std::optional<consensus::placement::replica_record>> records;
    consensus::placement::partition_map map{};
    std::size_t applied_commands = 0;
    instant last_reachable{};
  };

  [[nodiscard]] consensus::replica_options base_options();
  [[nodiscard]] bool is_reachable(node_id id, node_id observer) const;
  [[nodiscard]] consensus::placement::cluster_view view_from(node_id observer) const;
  [[nodiscard]] std::string unfinished_work() const;
  void submit(node_id id, consensus::placement::map_command command);
  void apply(node_id id, const consensus::placement::map_command& command);
  void take_turns(node_id id);
  void lead_root(node_id id);
  void lead_partition(node_id id, std::uint32_t index);
  void maintain_replica(node_id id, std::uint32_t index);
  void start_replica(node_id id, std::uint32_t index);
  void erase_replica(node_id id, std::uint32_t index);
  void check_assignments();

  placement_scenario scenario_;
  std::map<node_id, node> nodes_;
  std::vector<consensus::placement::map_command> commands_;  ///< The root's log holds positions in this list.
  consensus::placement::partition_map newest_map_;
  std::size_t newest_commands_ = 0;
  std::uint64_t last_value_ = 0;
};

}  // namespace bulwark::test
