// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <mutex>

#include "backup_state.hpp"

namespace bulwark::backups {

/// Shows the newest backup_state that this node has applied. It is thread-safe.
struct backup_board {
  [[nodiscard]] backup_state latest() const {
    const std::lock_guard guard{mutex};
    return state;
  }

  mutable std::mutex mutex;
  backup_state state;
  mutable std::atomic<bool> is_announced{};  ///< The archiver has a message about a change in its mailbox.
  /// These two are set before the replica starts.
  caf::actor archiver;
  std::optional<consensus::archive_source> source;
};

struct archiver_options {
  std::shared_ptr<const backup_board> board;
  caf::actor replica;
  bool has_own_states = false;
};

/// Spawns the actor that publishes the metrics of backups. On the root's leader, it also runs the
/// writer_thread, replicates its progress, and raises the warnings. It takes backups_changed.
[[nodiscard]] caf::actor spawn_archiver(caf::actor_system& system, archiver_options options);

}  // namespace bulwark::backups
