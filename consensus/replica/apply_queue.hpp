// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "bulwark/consensus/core/messages.hpp"

namespace bulwark::consensus {

struct offloaded_call;

/// Orders all access to a replica's state machine, and offloads slow calls to a worker actor. The replica
/// thus keeps sending heartbeats and does not block a thread that it has borrowed. Meanwhile, anything that
/// needs the state machine or would create work for it waits here, in the order of the mailbox.
///
/// Owner:  One replica_actor owns it. Everything except the offloaded calls runs in that actor.
/// Bounds: One offload runs at a time, and try_reserve() limits the queued packets.
class apply_queue {
 public:
  using replies = std::vector<bytes>;
  static constexpr std::size_t reserved_bytes_max = 64u << 20;

  explicit apply_queue(caf::event_based_actor& self) : self_{self} {}

  /// Calls `work()` after all queued work, or immediately if the queue is idle.
  template <class Work>
  void enqueue(Work work) {
    if (is_idle()) return work();
    waiting_.emplace_back(std::move(work));
  }

  /// Does the same for `work(argument)`. Moves from `argument` if the call has to wait.
  template <class Argument, class Work>
  void enqueue(Argument& argument, Work work) {
    if (is_idle()) return work(argument);
    waiting_.emplace_back(
        [argument = std::move(argument), work = std::move(work)]() mutable { work(argument); });
  }

  /// Returns whether there is room for a packet. If so, its size counts against the limit until the queue
  /// reaches it.
  [[nodiscard]] bool try_reserve(std::size_t packet_bytes);

  /// Runs `calls` in the worker and then `on_done` in the replica. After that, the queue resumes.
  /// @pre The caller is work passed to enqueue(), and does not use the state machine afterwards.
  void offload(std::function<replies()> calls, std::function<void(replies)> on_done);

  /// While it is paused, all work waits as it does for an offload.
  void set_paused(bool is_paused);

  /// Waits for running calls and drops all other work. The replica calls this when it exits.
  void cancel();

 private:
  [[nodiscard]] bool is_idle() const { return !offloaded_ && !is_paused_ && waiting_.empty(); }
  void run_waiting();

  caf::event_based_actor& self_;
  caf::actor worker_;  ///< The first offload spawns the worker.
  std::shared_ptr<offloaded_call> offloaded_;
  std::deque<std::function<void()>> waiting_;
  std::size_t reserved_bytes_ = 0;
  bool is_paused_ = false;
};

}  // namespace bulwark::consensus
