// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>

#include "row_machine.hpp"
#include "storage/storage_status.hpp"

namespace bulwark::consensus::rows {

struct storage_options {
  std::shared_ptr<row_engine> engine;  ///< Its cache should have the size that `memory` gives it.
  memory_budget memory;
  /// Without this, the node moves keys to disk only if others are there already.
  bool moves_keys = false;
  std::function<duration()> simulated_delay{};  ///< See row_settings.
};

/// Has what the replicas of a node share for their rows. It is thread-safe.
class node_storage {
 public:
  explicit node_storage(storage_options options);

  /// Works like make_row_machine().
  [[nodiscard]] std::unique_ptr<state_machine> make_machine(const replica_place& place,
                                                            const row_service_factory& make_service);
  /// Deletes the rows of a replica that no longer exists. Throws log_failure, with `locked` while they are in
  /// use.
  void remove_rows(const std::filesystem::path& path) const;
  /// Measures the database of each running replica that has one, by the name of its group.
  [[nodiscard]] std::map<std::string, database_usage> usage() const;

  [[nodiscard]] const memory_budget& memory() const { return options_.memory; }
  [[nodiscard]] const change_budget& changes() const { return *changes_; }
  [[nodiscard]] const std::shared_ptr<storage_status>& status() const { return status_; }

 private:
  const storage_options options_;
  const std::shared_ptr<change_budget> changes_ =
      std::make_shared<change_budget>(options_.memory.change_bytes());
  const std::shared_ptr<storage_status> status_ =
      std::make_shared<storage_status>(options_.memory.active_keys());
  mutable std::mutex mutex_;
  std::map<std::string, std::shared_ptr<const row_port>> ports_;
};

}  // namespace bulwark::consensus::rows
