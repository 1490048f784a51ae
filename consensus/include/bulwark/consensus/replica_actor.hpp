// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "bulwark/consensus/core/state_machine.hpp"
#include "bulwark/consensus/messages.hpp"

namespace bulwark::consensus {

class disk_identity_store;
using disk_book = disk_identity_store;  ///< Release 0.2.0 used this name.
class node_health;
class snapshot_writer;

struct replica_actor_options {
  /// With `incarnation` 0 each spawned actor draws a random one, as does `seed` 0: two lives must never share
  /// an incarnation.
  replica_options core;
  caf::actor log;  ///< a log_store_actor, or a stable reference to one
  std::map<node_id, caf::actor>
      links;            ///< takes peer_packet for each other node that is, or may get, in the group
  caf::actor exchange;  ///< takes group_packet instead of the links, where a process has several groups; a
                        ///< stable reference. May be empty
  std::function<std::unique_ptr<state_machine>()> machine;
  /// Commands and queries take microseconds, but for those of which the machine says may_take_long():
  /// whichever thread brings a message (network, log, clients) may run the replica, see own_turn.
  bool prompt = false;
  std::function<void()> on_ready;  ///< called in the actor once it has recovered and takes part
  duration stall_after = std::chrono::seconds{1};  ///< an append that takes longer makes the storage count as
                                                   ///< not writable, unless the last one was about as slow
  std::size_t packet_bytes =
      1u << 20;  ///< a packet is sent once it is that large; one message may make it larger
  std::size_t save_piece_bytes =
      256u << 10;  ///< of its state, saved in one turn: other messages wait for so much at most
  std::shared_ptr<disk_identity_store>
      disk{};  ///< of the log; null: it never forgets, as far as the replica knows
  std::shared_ptr<const peer_directory> book{};  ///< has the links to peers that came later; may be null
  /// A busy leader gathers for four times as long what it asks of a member whose votes come too late to
  /// count; so long a request may wait if another member fails. 0: never.
  duration spare_pause{};

  // These options are for the replica of a partition.
  std::string name{};  ///< Names the group in the log of the process.
  std::optional<group_id>
      wire_group{};  ///< The group's ID between nodes, if `core.group` is local to this log.
  /// Gives the replica a disk ID of its own, which must change whenever the ID of `disk` does.
  std::function<own_disk(disk_id node_disk)> derive_disk{};
  /// Is called in the actor at each heartbeat, and when the leader or the members change. It must be quick.
  std::function<void(const replica&)> observe{};

  /// The replica reports its disk to this, and avoids leading during a probation. It may be null.
  node_health* health = nullptr;
};

/// Works like `change`, but fails as `busy` unless the configuration of the slot `base` is in force.
struct conditional_group_change {
  slot base{};
  change_group change{};
};

/// See replica::renew_snapshots(). It is not answered.
struct renew_snapshots {};

/// Asks a replica_actor for the state of its state machine right behind this slot, which it waits for; none:
/// as it is now. The slot is one of those that every member goes through, so that members can be compared.
/// Answered by one `replica_state`, or with the error of the log_failure that writing the state came to. The
/// replica serves meanwhile.
struct get_state {
  slot at{};
  /// Makes what the state is written with, sealed at its end; of the state what belongs into a backup, see
  /// state_machine::begin_backup(). Empty: only the hash is wanted, of all of it.
  std::function<std::shared_ptr<snapshot_writer>(slot at)> write_to = {};
  bool write_in_own_thread = true;  ///< it blocks; false in virtual time
  /// Also writes what concerns only this cluster, so that the log after the slot can be replayed.
  bool is_base = false;
};
struct replica_state {
  slot at{};
  std::uint64_t size = 0;  ///< of what was asked for, in bytes
  std::uint64_t hash = 0;  ///< snapshot_hash() of it
  bool found = false;      ///< else the slot is behind the replica, or the machine cannot be saved, or became
                           ///< another meanwhile
};

/// Spawns a member of a Paxos group: the replica of consensus/core, its state machine, and the actors around
/// them.
///
/// Takes:    submit, get_replica_status, transfer_leadership, change_group (messages.hpp); get_state;
///           peer_packet of channel 0, peer_link_state, peer_silence; log_writable. Until it has recovered,
///           it leaves messages in its mailbox; only status is answered.
/// Answers:  every submit gets one submit_result; those that are open when the actor ends get `unknown`.
/// Does:     events in, effects out in their order, and decides nothing. All messages that are at hand make
///           one turn: one packet for each peer at its end, and one append to the log at a time, with the
///           records that gathered meanwhile.
/// Ends:     when the log fails, with the log's error; its supervisor restarts log and replica in this order.
/// @pre options.core.validate().empty()
caf::actor spawn_replica(caf::actor_system& system, replica_actor_options options);

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::get_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::replica_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::conditional_group_change)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::renew_snapshots)
