// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>

#include "row_machine.hpp"
#include "storage/archive_positions.hpp"
#include "storage/storage_status.hpp"

namespace bulwark::consensus::rows {

struct storage_options {
  std::shared_ptr<row_engine> engine;  ///< Its cache should have the size that `memory` gives it.
  memory_budget memory;
  /// Without this, the node moves keys to disk only if others are there already.
  bool moves_keys = false;
  std::function<duration()> simulated_delay{};  ///< See row_settings.
};

/// Returns whether the disk of this directory is too full to keep `size` bytes that only a backup needs.
[[nodiscard]] bool is_too_full_for_backups(const std::filesystem::path& directory,
                                           const storage_status& status, std::uint64_t size);

/// Has what the replicas of a node share for their rows. It is thread-safe.
class node_storage {
 public:
  explicit node_storage(storage_options options) : options_{std::move(options)} {}

  /// Works like make_row_machine().
  [[nodiscard]] std::unique_ptr<state_machine> make_machine(const replica_place& place,
                                                            const row_service_factory& make_service);
  [[nodiscard]] row_location location_of(const replica_place& place) const;
  /// Deletes the rows of a replica that no longer exists. Throws log_failure, with `locked` while they are in
  /// use.
  void remove_rows(const std::filesystem::path& path) const;
  /// Measures the database of each running replica that has one, by the name of its group.
  [[nodiscard]] std::map<std::string, database_usage> usage() const;
  /// These two return null if the node has never run such a replica.
  [[nodiscard]] std::shared_ptr<const row_port> port_of_group(const std::string& group) const;
  [[nodiscard]] std::shared_ptr<const row_port> port_of_owner(const std::string& owner) const;

  /// Call this before any replica starts.
  void find_peers_with(std::function<storage_peers()> find) { find_peers_ = std::move(find); }
  [[nodiscard]] storage_peers find_peers() const { return find_peers_(); }

  [[nodiscard]] bool moves_keys() const { return options_.moves_keys; }
  [[nodiscard]] const memory_budget& memory() const { return options_.memory; }
  [[nodiscard]] const change_budget& changes() const { return *changes_; }
  [[nodiscard]] const std::shared_ptr<storage_status>& status() const { return status_; }
  [[nodiscard]] archive_positions& archived() const { return *archived_; }

 private:
  struct known_replica {
    std::string owner;
    std::shared_ptr<const row_port> port = std::make_shared<row_port>();
    std::shared_ptr<repair_pace> pace = std::make_shared<repair_pace>();
  };

  const storage_options options_;
  const std::shared_ptr<change_budget> changes_ =
      std::make_shared<change_budget>(options_.memory.change_bytes());
  const std::shared_ptr<storage_status> status_ =
      std::make_shared<storage_status>(options_.memory.active_keys());
  const std::shared_ptr<archive_positions> archived_ = std::make_shared<archive_positions>();
  /// Each running replica holds a copy of this.
  const std::shared_ptr<const int> replica_ticket_ = std::make_shared<int>();
  mutable std::mutex mutex_;
  std::map<std::string, known_replica> replicas_;
  std::function<storage_peers()> find_peers_ = [] { return storage_peers{}; };
};

}  // namespace bulwark::consensus::rows
