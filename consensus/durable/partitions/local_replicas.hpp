// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/group_exchange.hpp"
#include "groups/group_table.hpp"
#include "partitions/partition_context.hpp"
#include "partitions/replica_file.hpp"

namespace bulwark::consensus::partitions {

/// What a replica last reported about itself.
struct observed_replica {
  placement::replica_summary summary{};
  configuration group{};
  instant at{};
};

/// Creates, starts and erases the replicas of one node, and outlives their actors. It is thread-safe, but
/// only the partition manager changes it. Changes throw std::system_error and may then be repeated.
class local_replicas : public std::enable_shared_from_this<local_replicas> {
 public:
  /// Reads the list of replicas. Throws log_failure.
  [[nodiscard]] static std::shared_ptr<local_replicas> open(context_ptr context);
  explicit local_replicas(context_ptr context) : context_{std::move(context)} {}

  [[nodiscard]] bool is_prepared() const;
  /// Prepares the data directory of a node whose cluster has been partitioned.
  void prepare();
  /// Returns the exchange, and the supervisor of the log and the replicas. They may start once is_prepared().
  [[nodiscard]] std::vector<child> children() const;

  [[nodiscard]] std::optional<placement::replica_record> record_of(std::uint32_t partition) const;
  [[nodiscard]] std::map<std::uint32_t, observed_replica> observed() const;
  /// Lists the root and the partitions that run on this node, each with its number in its log.
  [[nodiscard]] std::map<std::uint32_t, group_id> groups() const;

  void create(std::uint32_t partition, const placement::assignment& assigned);
  void start(std::uint32_t partition, const std::vector<placement::assignment>& founders);
  /// Starts the replica of a new partition with its parent's data; see splits::seed_replica().
  [[nodiscard]] later<done> seed(std::uint32_t partition, std::vector<placement::assignment> founders);
  /// Forgets the replica at once. The returned task stops its actors and frees its space.
  [[nodiscard]] later<done> erase(std::uint32_t partition);
  /// Lists the directories with the rows of replicas that have been erased. Throws std::system_error.
  [[nodiscard]] std::vector<std::filesystem::path> abandoned_rows() const;

 private:
  [[nodiscard]] replica_file file() const;
  void save(replica_file next);
  child add_branch(std::uint32_t partition, const stored_replica& stored);
  [[nodiscard]] replica_actor_options replica_settings(std::uint32_t partition, const stored_replica& stored,
                                                       const std::vector<replicated_state>& states);
  void observe(std::uint32_t partition, const replica& core);

  const context_ptr context_;
  const std::shared_ptr<group_routes> routes_ = std::make_shared<group_routes>();
  const std::shared_ptr<group_table> branches_ = std::make_shared<group_table>();

  mutable std::mutex mutex_;
  replica_file file_;
  std::map<std::uint32_t, observed_replica> observed_;
};

}  // namespace bulwark::consensus::partitions
