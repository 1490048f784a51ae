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

/// Handles the snapshots of all groups for a log_store_actor. Each group can write one local snapshot and one
/// received from another member at a time. Each snapshot has its own writer actor. Snapshots are installed in
/// the log in the order in which they were sealed.
///
///   begun --written--> sealed --installed--> saved
///     '--no space, or discarded--> abandoned
/// Once sealed, a received snapshot waits for disk space, because its replica cannot proceed without it.
///
/// Owner: one log_store_actor, on whose behalf it sends and answers messages
class snapshot_manager {
 public:
  /// `retry_interval` separates the attempts on a full disk. For `detached`, see log_store_actor_options.
  snapshot_manager(actor_base& self, std::shared_ptr<disk_watch> disk, duration retry_interval, bool detached)
      : self_{self}, disk_{std::move(disk)}, retry_interval_{retry_interval}, detached_{detached} {}

  /// Must be called first. The store must outlive close().
  void open(std::shared_ptr<shared_log_store> store) { store_ = std::move(store); }
  void close();

  caf::result<log_snapshot_written> write(log_write_snapshot& request);
  caf::result<log_snapshot_saved> finish(const log_finish_snapshot& request);
  void discard(const log_discard_snapshot& request);
  /// Drops the group's unfinished snapshots, because a new incarnation of its replica has taken over.
  void forget(group_id group);
  /// Tries to install the sealed snapshots. Call it when install_now arrives.
  void install();

 private:
  /// Holds the group, and whether the snapshot was received from another member.
  using snapshot_key = std::pair<group_id, bool>;

  struct open_snapshot {
    slot at{};
    std::shared_ptr<snapshot_writer> output;
    caf::actor writer;
  };
  struct sealed_snapshot {
    snapshot_key key;
    std::shared_ptr<snapshot_writer> output;
    caf::typed_response_promise<log_snapshot_saved> promise;
  };

  void begin(const snapshot_key& key, slot at);
  void discard(const snapshot_key& key);
  void on_sealed(const snapshot_key& key, const std::shared_ptr<snapshot_writer>& output, bool sealed,
                 caf::typed_response_promise<log_snapshot_saved> promise);

  actor_base& self_;
  const std::shared_ptr<disk_watch> disk_;
  const duration retry_interval_;
  const bool detached_;
  std::shared_ptr<shared_log_store> store_;
  std::map<snapshot_key, open_snapshot> writing_;
  std::deque<sealed_snapshot> sealed_;
};

/// The actor sends this message to itself to retry snapshot_manager::install().
struct install_now {};

/// Returns the error for a replica that has been replaced by a later incarnation.
caf::error replaced_replica();

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::install_now)
