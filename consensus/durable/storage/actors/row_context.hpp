// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>

#include "core/rows/peer_positions.hpp"
#include "row_machine.hpp"
#include "storage/stored_rows.hpp"

namespace bulwark::consensus::rows {

/// One incarnation of a replica shares this with its row actor, and with the threads that work for that.
struct row_context {
  explicit row_context(row_settings given) : settings{std::move(given)} {}

  /// Heartbeats are too frequent to pass them on as messages.
  auto with_positions(const auto& use) const {
    const std::lock_guard guard{positions_mutex_};
    return use(positions_);
  }

  const row_settings settings;
  const std::shared_ptr<pending_rows> pending = std::make_shared<pending_rows>(settings.budget);
  std::atomic<std::uint64_t> applied_bytes = 0;
  /// The restored snapshot needs the rows of at least this slot.
  std::atomic<slot> snapshot_needs{};
  /// These two are set once, before the replica has recovered.
  caf::actor log;
  std::shared_ptr<stored_rows> stored;

 private:
  mutable std::mutex positions_mutex_;
  mutable peer_positions positions_;
};

}  // namespace bulwark::consensus::rows
