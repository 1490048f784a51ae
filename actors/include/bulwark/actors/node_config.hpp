// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system_config.hpp>
#include <cstddef>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/scheduler_stats.hpp"

namespace bulwark {

struct node_config_options {
  /// Actors of users that run side by side, apart from those that block or have a thread of their own; as
  /// many of bulwark's own run beside them. 0: as many as there are processors, but at least 2 and at most 8.
  std::size_t threads = 0;
  /// Messages that one actor handles before another one gets the thread.
  /// Deprecated: keep the default.
  std::size_t throughput = 300;
  /// CAF's own heartbeats on connections. They are not what detects failures: they only end connections that
  /// would hang for ever. Must be about the same at both ends.
  /// Both options are deprecated: keep the defaults.
  duration connection_interval = std::chrono::milliseconds{2500};
  duration connection_timeout = std::chrono::seconds{10};
  /// Threads that may be added in the place of those that users' handlers block.
  std::size_t spare_threads = 256;
};

/// How the actor system of a node is set up: networking, links and their messages. Whoever uses more
/// libraries adds their messages before making the actor system.
class node_config : public caf::actor_system_config {
 public:
  explicit node_config(const node_config_options& options = {});
};

/// All zero for a system that was not made with a node_config. Thread-safe.
[[nodiscard]] scheduler_stats scheduler_stats_of(caf::actor_system& system);

}  // namespace bulwark
