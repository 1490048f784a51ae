// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <deque>
#include <map>

#include "world/virtual_disk.hpp"

namespace bulwark::testkit::detail {

/// Makes the actors that write the log and the snapshots wait for a slow disk, while the others go on. In
/// production these actors have their own threads. Each waits before its turn, and then runs up to its sync.
class disk_waiters {
 public:
  disk_waiters(const simulation& world, virtual_disk& disk) : world_{world}, disk_{disk} {}

  /// Keeps the job if its actor must wait now, and returns whether it did.
  [[nodiscard]] bool hold(caf::resumable* job, const caf::scheduled_actor& actor);
  /// These append the first job if it has waited long enough, or all jobs.
  void release_due(std::deque<caf::resumable*>& jobs);
  void release_all(std::deque<caf::resumable*>& jobs);
  /// Returns the time of the simulation at which the next job is due.
  [[nodiscard]] duration next_release() const;

 private:
  struct waiter {
    caf::resumable* job;
    caf::actor_id actor;
    duration since;
  };
  /// Lets an actor run until the disk syncs, but not after a pause.
  struct permission {
    std::uint64_t syncs;
    duration until;
  };

  const simulation& world_;
  virtual_disk& disk_;
  std::deque<waiter> waiting_;
  std::map<caf::actor_id, permission> permissions_;
};

}  // namespace bulwark::testkit::detail
