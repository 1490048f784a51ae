// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/actors/later.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "bulwark/consensus/core/state_machine.hpp"
#include "bulwark/consensus/member_board.hpp"
#include "bulwark/consensus/membership_actor.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/supervision/core/anomaly_tracker.hpp"
#include "bulwark/supervision/core/failure_detector.hpp"
#include "bulwark/supervision/core/load_report.hpp"
#include "bulwark/supervision/services.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark::consensus {

class disk_identity_store;
class own_status;
struct state_hooks;

/// Creates the state machine of a replica, with these hooks for its named states.
using machine_builder = std::function<std::unique_ptr<state_machine>(state_hooks hooks)>;

struct node_branches_options {
  node_identity self;
  instant started{};
  std::map<std::uint32_t, peer_address> peers;
  std::shared_ptr<tls_endpoint> tls;  ///< null: peers talk without TLS
  std::vector<std::string> roles;     ///< what the node can be given, see distributed_child()
  std::function<member_phase()> phase;

  replica_options core;       ///< of the replica
  std::filesystem::path log;  ///< directory of its log
  /// What is replicated beside the membership; empty: nothing.
  std::function<std::unique_ptr<state_machine>()> machine{};
  bool prompt = false;  ///< see replica_actor_options; not with states, which may take their time
  std::vector<replicated_state> states{};  ///< found on each node by services::whereis
  duration replace_after{};                ///< a voter down for so long is replaced; 0: never

  detector_options detector;
  load_report_options load{};
  services_options services{};  ///< `self`, `group` and `everywhere` are filled in

  // Called in actors, must be quick; may be left empty.
  std::function<void(const peer_change&)> on_verdict{};
  std::function<void(std::uint32_t peer, const anomaly_change&)> on_anomaly{};
  std::function<void(const membership_group&)> on_group{};
  std::function<std::string()> serves_at{};  ///< see heartbeat_options, as the next one
  std::function<void(std::uint32_t peer, const std::string& address)> on_serves_at{};
  std::function<bool()> has_chosen_voters{};  ///< true: somebody else sees to that, and none is replaced here
  std::string announced{};                    ///< its address in the list of members; empty: where it listens
  caf::actor lookout{};        ///< a stable reference that subscribes to the lookout_channel; may be null
  std::string architecture{};  ///< If set, peers that name another processor architecture are refused.
  caf::actor partition_exchange{};  ///< Subscribes to the partition_channel. It may be null.
  /// Returns what services::own_state() gives for a state instead of its proxy. It may be empty.
  std::function<caf::actor(const std::string& name, const caf::actor& proxy)> route_state{};
  /// Tests set this to start a new cluster as if it had been upgraded, but not finalized.
  bool starts_unfinalized = false;
  /// Puts another machine around that of the replica. It may be empty.
  std::function<std::unique_ptr<state_machine>(const machine_builder& build)> wrap_machine{};
};

/// What each node of a cluster consists of, whatever else it does: the branches of its supervision tree, and
/// the references and tables that outlive them.
///
/// ```
/// links (one_for_one)        connector, link-n2, link-n3, ...
/// heartbeats
/// consensus (rest_for_one)   log, replica, state-NAME for each replicated state
/// speaker                    asks the group on behalf of the services
/// membership                 speaks for this node in the group
/// services
/// voters                     while this node leads: has a voter that stays down replaced
/// ```
///
/// Threads: all functions may be called from any thread
/// Errors:  the constructor throws std::invalid_argument if the options cannot work
class node_branches {
 public:
  node_branches(caf::actor_system& system, node_branches_options options);
  ~node_branches();
  node_branches(const node_branches&) = delete;
  node_branches& operator=(const node_branches&) = delete;

  /// Lets peers reach the node, and returns the port; see open_door(). To be called once, before children().
  std::uint16_t listen(const std::string& host, std::uint16_t port);

  /// For a supervisor with one_for_one. Its sink is to be told_to(status(), …).
  [[nodiscard]] std::vector<child> children() const;

  /// Its peers from now on: links are made, dialled elsewhere, and ended. May wait for that; by one caller at
  /// a time.
  void set_peers(const std::map<std::uint32_t, peer_address>& peers) const;

  [[nodiscard]] std::shared_ptr<const peer_directory> peers() const;
  [[nodiscard]] const bulwark::services& services() const;
  [[nodiscard]] const std::shared_ptr<member_board>& board() const;
  [[nodiscard]] const std::shared_ptr<own_status>& status() const;
  [[nodiscard]] const caf::actor& replica() const;     ///< stable reference
  [[nodiscard]] const caf::actor& heartbeats() const;  ///< stable reference
  [[nodiscard]] const caf::actor& speaker() const;     ///< stable reference; see group_port
  [[nodiscard]] const caf::actor& log() const;         ///< stable reference

  [[nodiscard]] const std::shared_ptr<disk_identity_store>& disk() const;  ///< It may be null.

  /// The life in which this node is a member, or wants to be.
  [[nodiscard]] node_life life() const;
  /// The group has heard that this node drains, and no distributed child is left here.
  [[nodiscard]] bool has_handed_over() const;
  /// Another node could take over what this one has. There is none when all nodes end at once.
  [[nodiscard]] bool has_successor() const;
  /// The group has heard that this node drains, no name at all is left here, and no other node uses what it
  /// served (see services::is_used); or it has no successor.
  [[nodiscard]] bool is_relieved() const;
  /// Returns a future that does what the command `upgrade finalize` does.
  later<done> finalize_upgrade() const;

  /// Ends the services, and says to the group that this node leaves: waits until it has heard that, or for so
  /// long. Before the tree is stopped; not within an actor.
  void leave(duration patience) const;

 private:
  struct impl;
  std::shared_ptr<impl> impl_;
};

}  // namespace bulwark::consensus
