// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>

#include "row_machine.hpp"
#include "storage/stored_rows.hpp"

namespace bulwark::consensus::rows {

/// One incarnation of a replica shares this with its row actor, and with the threads that work for that.
struct row_context {
  explicit row_context(row_settings given) : settings{std::move(given)} {}

  const row_settings settings;
  const std::shared_ptr<pending_rows> pending = std::make_shared<pending_rows>(settings.budget);
  std::atomic<std::uint64_t> applied_bytes = 0;
  /// These two are set once, before the replica has recovered.
  caf::actor log;
  std::shared_ptr<stored_rows> stored;
};

}  // namespace bulwark::consensus::rows
