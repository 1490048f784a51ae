// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "bulwark/consensus/log_store_actor.hpp"
#include "log/disk_watch.hpp"
#include "replica/actor_base.hpp"

namespace bulwark::consensus {

/// Where the actor of a log takes in the snapshots of all groups: one own and one of another member at a time
/// for each. They are written by actors of their own; once sealed, they get their place in the log in their
/// order.
///
///   begun --written--> sealed --room for its place--> saved
///     '--no room, or discarded--> given up
/// One of another member waits for room once it is sealed, since its replica can do nothing else meanwhile.
///
/// Owner: one log_store_actor, whose actor it acts as
class snapshot_manager {
 public:
  /// `retry`: between attempts to find room; `detached`: see log_store_actor_options.
  snapshot_manager(actor_base& self, std::shared_ptr<disk_watch> disk, duration retry, bool detached)
      : self_{self}, disk_{std::move(disk)}, retry_{retry}, detached_{detached} {}

  /// Before anything else. The store must outlive close().
  void open(std::shared_ptr<shared_log_store> store) { store_ = std::move(store); }
  void close();

  caf::result<log_snapshot_written> write(log_write_snapshot& what);
  caf::result<log_snapshot_saved> finish(const log_finish_snapshot& what);
  void discard(const log_discard_snapshot& what);
  /// The group has another replica now, which is told nothing of what the one before had begun.
  void forget(group_id group);
  /// There may be room again: to be called when install_now comes.
  void install();

 private:
  /// A group, and whether the snapshot is another member's.
  using kind = std::pair<group_id, bool>;

  struct open_snapshot {
    slot at{};
    std::shared_ptr<snapshot_writer> to;
    caf::actor writer;
  };
  struct sealed_snapshot {
    kind of;
    std::shared_ptr<snapshot_writer> what;
    caf::typed_response_promise<log_snapshot_saved> promise;
  };

  void begin(const kind& of, slot at);
  void discard(const kind& of);
  void take(const kind& of, const std::shared_ptr<snapshot_writer>& to, bool sealed,
            caf::typed_response_promise<log_snapshot_saved> promise);

  actor_base& self_;
  const std::shared_ptr<disk_watch> disk_;
  const duration retry_;
  const bool detached_;
  std::shared_ptr<shared_log_store> store_;
  std::map<kind, open_snapshot> writing_;
  std::deque<sealed_snapshot> sealed_;
};

/// What the actor sends itself for snapshot_manager::install().
struct install_now {};

/// What a replica hears that is not the latest of its group any more.
caf::error replaced_replica();

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::install_now)
