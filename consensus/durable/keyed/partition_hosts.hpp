// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/keyed_service.hpp"
#include "partitions/partition_directory.hpp"

namespace bulwark::consensus::keys {

/// Keeps the key hosts that one service has on this node for the partitions. It is thread-safe.
class partition_hosts : public std::enable_shared_from_this<partition_hosts> {
 public:
  /// Returns null if the node does not support partitions. Other nodes can reach the hosts from now on.
  [[nodiscard]] static std::shared_ptr<partition_hosts> make(const services& names, std::string table);
  partition_hosts(std::shared_ptr<partitions::partition_directory> directory, std::string table)
      : directory_{std::move(directory)}, table_{std::move(table)} {}

  [[nodiscard]] const partitions::partition_directory& directory() const { return *directory_; }

  /// These two report the load of a partition that this node leads.
  void count_request(std::uint32_t partition) const { directory_->loads.count_request(partition); }
  void note_size(std::uint32_t partition, std::uint64_t size) const {
    directory_->loads.note_size(partition, table_, size);
  }

  /// Starts a host for each partition that this node leads and that has received shards, unless there is one.
  void start_missing(const caf::actor& supervisor, const node_context& node, const keyed_kind& kind);

  /// Returns where to send a key_call for the partition's host on a node, or null.
  [[nodiscard]] caf::actor find(std::uint32_t node, std::uint32_t partition) const;

  /// Returns whether a node is alive and knows that it must give the partition's keys to this one.
  [[nodiscard]] bool is_handing_over(std::uint32_t node, std::uint32_t partition) const;

  /// The root's host reports that this node has too little time even to refuse its own requests.
  void note_saturation(instant until) { saturated_until_ = until; }
  [[nodiscard]] bool is_saturated(instant now) const { return now < saturated_until_.load(); }

 private:
  [[nodiscard]] caf::actor reference_to(std::uint32_t partition) const;

  const std::shared_ptr<partitions::partition_directory> directory_;
  const std::string table_;
  mutable std::mutex mutex_;
  std::array<caf::actor_addr, partitions::root_index> references_;  ///< Their supervisor keeps them alive.
  std::atomic<instant> saturated_until_{};
};

/// Says which table a key host serves.
struct host_scope {
  [[nodiscard]] std::uint32_t partition_count() const { return hosts ? hosts->directory().count() : 0; }
  /// Returns 0 without partitions.
  [[nodiscard]] std::uint32_t partition_of(std::string_view key) const {
    return partition_count() > 0 ? hosts->directory().shards().partition_of(shard_of(key)) : 0;
  }

  std::shared_ptr<partition_hosts> hosts{};  ///< This is null if the node does not support partitions.
  std::optional<std::uint32_t> partition{};  ///< This is empty for the root's table.
  caf::actor_addr supervisor{};
};

}  // namespace bulwark::consensus::keys
