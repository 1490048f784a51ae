// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "apply_queue.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "disk_machine.hpp"
#include "snapshot_work.hpp"
#include "state_askers.hpp"

namespace bulwark::consensus {

/// Owns the state machine of a replica and runs its commands, queries, snapshots and get_state requests. All
/// of them pass through the apply_queue, so they run in the order of submission.
///
/// Owner: One replica_actor owns it. Everything except the offloaded calls runs in that actor.
class machine_work {
 public:
  struct callbacks {
    std::function<void(event)> step;         ///< Passes an event to the replica's core.
    std::function<void()> offload_done;      ///< Makes the replica schedule the end of a turn.
    std::function<void(caf::error)> failed;  ///< Reports a failure of snapshot_work.
  };

  machine_work(caf::event_based_actor& self, apply_queue& queue, const replica_actor_options& options,
               callbacks hooks);

  /// Creates the state machine. Call this before any other function.
  /// Returns it if it is a disk_machine, and otherwise null.
  [[nodiscard]] disk_machine* make_machine();

  /// Performs an `apply`, a `query` or a snapshot effect.
  template <class Effect>
  void perform(Effect& request) {
    queue_.enqueue(request, [this](Effect& queued) {
      apply_deferred();
      execute(queued);
    });
  }

  /// Handles a get_state request. `applied` is the last slot that the core has asked to apply.
  void request_state(const get_state& request, slot applied, const state_askers::promise& promise);
  void resume(gather_more);
  void resume(save_more request);
  /// Sends `machine_state` to the core if the result of state_machine::understands() has changed.
  void report_machine_state();
  /// Applies the deferred batch, if there is one.
  void apply_deferred();

  /// @pre The caller is work passed to apply_queue::enqueue().
  void stamp(bytes& command) { machine_->stamp(command); }

  /// Abandons all pending work. The replica calls this when it exits.
  void cancel();

 private:
  void execute(apply& batch);
  void execute(query& request);
  void execute(save_snapshot& request) { snapshots_.perform(request, *machine_); }
  void execute(restore_snapshot& request) { snapshots_.perform(request, *machine_); }
  void execute(install_snapshot& request) { snapshots_.perform(request, *machine_); }
  void execute(store_snapshot_piece& request) { snapshots_.perform(request); }
  void execute(discard_snapshot& request) { snapshots_.perform(request); }
  void execute(fetch_snapshot& request) { snapshots_.perform(request); }

  [[nodiscard]] apply_queue::replies replies_to(const apply& batch);
  [[nodiscard]] apply_queue::replies replies_to(const query& request) const;
  template <class Effect>
  void offload(Effect& request);
  void finish(const apply& batch, apply_queue::replies replies);
  void finish(const query& request, apply_queue::replies replies);

  caf::event_based_actor& self_;
  apply_queue& queue_;
  const replica_actor_options& options_;
  const callbacks callbacks_;
  std::unique_ptr<state_machine> machine_;
  disk_machine* disk_machine_ = nullptr;  ///< This is the same machine, or null.
  bool understands_ = true;               ///< This is the value that the core last received.
  /// A batch whose replies are not needed is deferred, so that the log write and the votes that depend on it
  /// go first. This is empty while a call is offloaded.
  std::optional<apply> deferred_;
  state_askers askers_;
  snapshot_work snapshots_;
};

}  // namespace bulwark::consensus
