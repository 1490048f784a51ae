// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>

#include "append_watch.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "bulwark/consensus/node_health.hpp"

namespace bulwark::consensus {

/// Connects one replica with the health of its node: it reports slow appends, and applies a probation.
class storage_watch {
 public:
  /// `health` may be null. Only the root group knows all the node's peers.
  storage_watch(duration stall_after, node_health* health, bool is_root)
      : append_{stall_after}, health_{health}, is_root_{is_root} {}

  void on_append_started(std::size_t size, instant now) { append_.begin(size, now); }

  void on_append_finished(instant now) {
    if (health_ && append_.began()) health_->on_append(*append_.began(), append_.is_slow(), now);
    append_.end();
  }

  void on_timer(instant due, replica& core, bool is_writable, instant now) {
    append_.on_timer(due);
    if (!health_) return;
    // A disk that has refused the append is full, which has a warning of its own.
    hangs_ = append_.is_stalled() && (is_writable || hangs_);
    if (hangs_) health_->on_stall(append_.waited(), now);
    if (is_root_) health_->update(core.status().has_willing_peer, now);
    core.avoid_leading(health_->is_on_probation(now));
  }

  [[nodiscard]] bool is_stalled() const { return append_.is_stalled(); }
  [[nodiscard]] instant next_deadline() const { return append_.next_deadline(); }

 private:
  append_watch append_;
  node_health* health_;
  bool is_root_;
  bool hangs_ = false;
};

}  // namespace bulwark::consensus
