// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "bulwark/supervision/core/probation.hpp"

// This header is internal and is not installed.

namespace bulwark::consensus {

/// Collects the signs that a node is sick or overloaded, decides about its probation, and shows all that in
/// `status`. See docs/overload.md. It is thread-safe, and lives as long as the process.
class node_health {
 public:
  [[nodiscard]] static node_health& of(std::uint32_t node);

  /// Records an append to a log that has ended.
  void on_append(instant began, bool was_slow, instant now);
  /// Is called repeatedly while an append takes too long.
  void on_stall(duration waited, instant now);
  /// Records that the node was unreachable or dead, and is back.
  void on_outage(instant now);
  /// The root's replica calls this several times a second. It refreshes the warnings.
  void update(bool has_willing_peer, instant now);

  [[nodiscard]] bool is_on_probation(instant now) const;
  /// Returns whether the node should give its keys and leaderships away. That takes a peer without a
  /// probation.
  [[nodiscard]] bool should_yield() const { return should_yield_; }

 private:
  void warn_about_disk(instant now);
  void warn_about_probation(instant now);
  void warn_about_shedding(instant now);

  mutable std::mutex mutex_;
  probation probation_;
  const char* cause_ = "";
  std::atomic<bool> should_yield_ = false;
  bool has_announced_probation_ = false;

  std::atomic<unsigned> slow_appends_ = 0;  ///< These appends were slow one after the other.
  instant last_slow_append_{};
  duration stall_time_{};
  instant last_stall_{};

  instant next_warnings_{};
  std::uint64_t refused_before_ = 0;
  instant sheds_until_{};
};

}  // namespace bulwark::consensus
