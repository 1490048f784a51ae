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

/// Lends the state machine of a replica to another actor for calls that may take long, so that the replica
/// keeps up its heartbeats, and no thread that it has borrowed is held. What needs the machine meanwhile, or
/// would make work for it, waits in line as it would have waited in the mailbox.
///
/// Owner:  one replica_actor, in whose turns all happens but the calls that are lent
/// Bounds: one loan at a time; see admits()
class apply_queue {
 public:
  using replies = std::vector<bytes>;
  static constexpr std::size_t admitted_bytes_max = 64u << 20;

  explicit apply_queue(caf::event_based_actor& self) : self_{self} {}

  /// Calls `work()` behind all that waits, at once if nothing does.
  template <class Work>
  void join(Work work) {
    if (is_empty()) return work();
    waiting_.emplace_back(std::move(work));
  }

  /// Likewise `work(what)`. Takes `what` along if it has to wait.
  template <class What, class Work>
  void join(What& what, Work work) {
    if (is_empty()) return work(what);
    waiting_.emplace_back([what = std::move(what), work = std::move(work)]() mutable { work(what); });
  }

  /// Whether there is room for a packet, which counts from now on until the line has come to it.
  [[nodiscard]] bool admits(std::size_t packet_bytes);

  /// `calls` runs in the other actor; then `back`, here; then the line moves on.
  /// @pre called by work that has joined, as the last thing that it does with the machine
  void lend(std::function<replies()> calls, std::function<void(replies)> back);

  /// The replica ends: waits for calls that have begun, and drops the rest.
  void give_up();

 private:
  [[nodiscard]] bool is_empty() const { return !lent_ && waiting_.empty(); }

  caf::event_based_actor& self_;
  caf::actor borrower_;  ///< none before the first loan
  std::shared_ptr<offloaded_call> lent_;
  std::deque<std::function<void()>> waiting_;
  std::size_t admitted_bytes_ = 0;
};

}  // namespace bulwark::consensus
