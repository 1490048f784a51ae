// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <mutex>

#include "bulwark/actors/core/time.hpp"
#include "storage/pending_rows.hpp"

namespace bulwark::consensus::rows {

/// Gives any thread the rows of one incarnation of a replica. It may outlive the replica.
///
/// Bounds: It limits the number of views, because each keeps the changes of its moment in memory.
class row_port {
 public:
  void open(std::shared_ptr<const pending_rows> rows, caf::actor actor);
  void close() { open(nullptr, {}); }

  /// Shows the commands that have been applied. Returns null if the replica has ended, if too many views
  /// exist, or while the rows are ahead of the replica.
  [[nodiscard]] std::shared_ptr<const row_view> view() const;
  /// Returns the actor that takes a disk_read, or null. A read that fails there ends the replica.
  [[nodiscard]] caf::actor disk_actor() const;
  /// Shows what is durable. The result is empty if the replica has ended, or if its rows are damaged.
  [[nodiscard]] stored_view stored() const;
  /// The replica's log has the chosen values up to this slot, and perhaps others after it.
  [[nodiscard]] slot logged() const;
  /// Returns nullopt if the replica has no database.
  [[nodiscard]] std::optional<database_usage> usage() const;

  /// The rows must not grow until this time, because the disk of another replica is almost full.
  mutable std::atomic<instant> peer_short_until{};

 private:
  [[nodiscard]] std::shared_ptr<const pending_rows> rows() const;

  mutable std::mutex mutex_;
  std::shared_ptr<const pending_rows> rows_;
  caf::actor actor_;
  const std::shared_ptr<const int> ticket_ = std::make_shared<int>();  ///< Each view holds a copy.
};

}  // namespace bulwark::consensus::rows
