// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <functional>

#include "bulwark/consensus/core/state_machine.hpp"
#include "bulwark/consensus/log_store_actor.hpp"

namespace bulwark::consensus {

/// Runs a function that may wait for the disk in another thread. It is answered by disk_read_result.
struct disk_read {
  std::function<bytes()> read;
};
struct disk_read_result {
  bytes data;
};

/// Asks for a piece of a snapshot that includes the state on disk. It is answered by log_snapshot_part.
struct peer_snapshot_read {
  node_id peer{};
  log_read_snapshot piece;
};

/// Reports that a peer is catching up from this slot. It is not answered.
struct peer_log_read {
  node_id peer{};
  slot first{};
};

/// A state machine that keeps a part of its state on disk, outside its snapshots. A replica recognizes it
/// only if no other machine wraps it. None of its functions waits for the disk.
class disk_machine : public state_machine {
 public:
  /// The replica calls these first and last.
  virtual void start(caf::actor_system& system, const caf::actor& log) = 0;
  virtual void stop() = 0;
  /// This actor takes the messages above. It also takes log_recover and the messages that write snapshots,
  /// which it passes on to the log. If the disk fails, it exits with the error of to_error(). With
  /// `user_shutdown`, it only asks for a restart of the replica.
  [[nodiscard]] virtual caf::actor disk_actor() const = 0;

  /// The commands of a slot are applied between these two calls.
  virtual void begin_slot(slot at) = 0;
  virtual void end_slot() = 0;
  /// After query(), this returns the function that computes the real reply, or an empty one.
  [[nodiscard]] virtual disk_read take_deferred_query() = 0;
  /// Works like begin_backup(), but leaves nothing out.
  [[nodiscard]] virtual std::unique_ptr<state_cursor> begin_base() = 0;
  /// After begin_backup(), begin_base() or begin_comparison(), this returns a function that gives the pieces
  /// after those of the cursor, and then an empty piece. The function is empty if nothing is on disk.
  [[nodiscard]] virtual disk_read take_disk_pieces() = 0;

  // These may be called while another thread applies a slow command.

  /// The log durably has all chosen values up to this slot.
  virtual void on_logged(slot chosen) = 0;
  /// A peer's heartbeat says that it has the log up to this slot.
  virtual void on_peer_position(node_id peer, slot chosen, instant now) = 0;
  /// While this holds, the replica acts as if its log were stalled, which bounds the unwritten changes.
  [[nodiscard]] virtual bool is_backlogged() const = 0;
};

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::disk_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::disk_read_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::peer_snapshot_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::peer_log_read)
