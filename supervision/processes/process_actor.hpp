// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>

#include "bulwark/supervision/process_child.hpp"

namespace bulwark::child_processes {

/// All incarnations of a child share this.
struct process_child_state {
  explicit process_child_state(process_definition defined) : definition{std::move(defined)} {}

  const process_definition definition;
  /// An incarnation that was abandoned may exit after its successor has started.
  std::atomic<caf::actor_id> current{0};
  /// Counts the consecutive processes that ended soon after their start, without having had a message.
  std::atomic<std::uint32_t> early_exits{0};
  /// Counts the consecutive processes that ended before they had read all of a message.
  std::atomic<std::uint32_t> unread_exits{0};
};

/// Spawns the actor that stands for one process, and exits with it.
///
/// The actor stays in its handler while the process handles a message. Waiting messages are therefore in an
/// ordinary mailbox, and routers, stable references, failure rules and the test kit need not know of
/// processes.
[[nodiscard]] caf::actor spawn_process_actor(caf::actor_system& system,
                                             std::shared_ptr<process_child_state> state,
                                             const caf::actor& supervisor);

}  // namespace bulwark::child_processes
