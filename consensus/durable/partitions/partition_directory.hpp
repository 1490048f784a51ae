// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <atomic>
#include <mutex>

#include "bulwark/actors/relay.hpp"
#include "bulwark/consensus/core/migration.hpp"
#include "bulwark/consensus/member_board.hpp"
#include "bulwark/supervision/node_endpoints.hpp"
#include "partitions/partition_loads.hpp"
#include "partitions/splits/split_state.hpp"
#include "placement/census.hpp"
#include "placement/control_machine.hpp"
#include "placement/move_watch.hpp"

namespace bulwark::consensus::partitions {

using placement::partitions_max, placement::root_index, placement::shard_layout;

/// The name of the node endpoint that takes partition_messages.hpp. The key hosts' endpoints have the names
/// of their tables.
inline constexpr const char* partition_endpoint = "bulwark.partitions";

[[nodiscard]] std::string partition_name(std::uint32_t partition, shard_layout shards);

struct partition_context;

/// Tells the actors of a node where the partitions are, and carries their messages there. It is thread-safe.
class partition_directory : public std::enable_shared_from_this<partition_directory> {
 public:
  /// Maps table names to their proxies, and the empty name to the replica.
  using local_actors = std::map<std::string, caf::actor>;

  explicit partition_directory(std::uint32_t self) : self_{self} {}

  /// Returns null if the node does not support partitions.
  [[nodiscard]] static std::shared_ptr<partition_directory> of(const services& names);
  /// Must be called before any actor uses the directory.
  void attach_to(const services& names, const std::shared_ptr<const member_board>& board);
  /// Releases all actors.
  void close();

  [[nodiscard]] std::uint32_t self() const { return self_; }
  [[nodiscard]] node_endpoints& endpoints() const { return *endpoints_; }

  // -- the layout

  /// This may be outdated, but never goes back. A group refuses the shards that it does not have.
  [[nodiscard]] shard_layout shards() const { return shards_; }
  /// Ignores a layout that is not newer.
  void note_shards(shard_layout seen);
  /// Returns the number of partitions for keys, which is also the highest index. It is 0 without partitions.
  [[nodiscard]] std::uint32_t count() const { return shards().count; }
  [[nodiscard]] std::string name_of(std::uint32_t partition) const {
    return partition_name(partition, shards());
  }
  /// The layout may be outdated, and goes back in time when the root's log is replayed.
  [[nodiscard]] std::shared_ptr<const placement::cluster_layout> layout() const;
  void set_layout(const placement::cluster_layout& layout);
  /// Returns the shards of a table that are known to have left the root.
  [[nodiscard]] migration::shard_mask moved_shards(const std::string& table) const;
  void note_moved(const std::string& table, migration::shard_mask shards);
  /// Returns what this node's replica of a group has last applied.
  [[nodiscard]] splits::split_state splits_of(std::uint32_t group) const;
  void set_splits(std::uint32_t group, splits::split_state state);

  // -- the leaders

  [[nodiscard]] std::shared_ptr<const placement::census> census() const;
  void set_census(const placement::census& census);
  [[nodiscard]] std::uint32_t leader_of(std::uint32_t partition) const { return leaders_[partition]; }
  [[nodiscard]] bool leads(std::uint32_t partition) const { return leader_of(partition) == self_; }
  /// Counts the partitions for keys that a node leads. With 0, it counts those without a leader.
  [[nodiscard]] std::uint32_t count_led_by(std::uint32_t node) const;

  /// Returns whether this node no longer hears from that one.
  [[nodiscard]] bool has_lost(std::uint32_t node) const;
  /// Returns whether that holds while this node leads the group.
  [[nodiscard]] bool has_leader_lost(std::uint32_t partition, std::uint32_t node) const;

  std::atomic<bool> leads_root{};
  /// The node has started with replicas, which have not caught up yet.
  std::atomic<bool> is_recovering{};
  /// The last time that this node heard from another one that serves some group.
  std::atomic<instant> last_contact{};
  /// The cut that each local replica is in; see placement::cut_observer.
  std::array<std::atomic<std::uint64_t>, root_index + 1> cuts{};
  mutable partition_loads<root_index> loads;

  [[nodiscard]] placement::move_watch moves() const;
  void observe_moves(instant now);

  // -- the actors

  caf::actor writer;  ///< This refers to the group_writer. It is set before any actor uses the directory.
  std::weak_ptr<const partition_context> context;  ///< So is this.

  void add_local(std::uint32_t partition, local_actors actors);
  local_actors remove_local(std::uint32_t partition);
  /// Returns null if there is no such actor on this node.
  [[nodiscard]] caf::actor find_local(std::uint32_t partition, const std::string& table) const;

  /// Both functions answer with `not_handled` if they know no receiver.
  void send_local(std::uint32_t partition, const std::string& table, letter message) const;
  void send_to_leader(std::uint32_t partition, const std::string& table, letter message) const;
  /// Returns a handle that calls send_to_leader().
  [[nodiscard]] caf::actor proxy_of(caf::actor_system& system, std::uint32_t partition,
                                    const std::string& table) const;

 private:
  /// Returns the endpoint of the leader, or else that of a replica which reaches the leader, or null.
  [[nodiscard]] caf::actor gate_to(std::uint32_t partition) const;
  void refuse(std::uint32_t partition, const letter& message) const;

  const std::uint32_t self_;
  std::shared_ptr<node_endpoints> endpoints_;
  std::weak_ptr<const member_board> board_;
  std::atomic<shard_layout> shards_{};
  std::array<std::atomic<std::uint32_t>, root_index> leaders_{};

  mutable std::mutex mutex_;
  std::shared_ptr<const placement::cluster_layout> layout_ = std::make_shared<placement::cluster_layout>();
  std::shared_ptr<const placement::census> census_ = std::make_shared<placement::census>();
  placement::move_watch moves_;
  std::map<std::string, migration::shard_mask> moved_;
  std::map<std::uint32_t, splits::split_state> splits_;
  std::map<std::uint32_t, local_actors> local_;
};

}  // namespace bulwark::consensus::partitions
