// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <functional>
#include <memory>

#include "bulwark/actors/core/event.hpp"
#include "bulwark/actors/tls.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/node/application.hpp"
#include "bulwark/node/event_ring.hpp"
#include "bulwark/node/node_status.hpp"
#include "bulwark/node/options.hpp"
#include "node_assembly.hpp"

namespace bulwark::node {

class local_registry;

struct node_parts {
  const node_options* options = nullptr;            ///< outlives the tree
  const application* app = nullptr;                 ///< likewise
  const consensus::data_directory* data = nullptr;  ///< likewise
  std::shared_ptr<node_facts> facts;
  event_sink sink;
  std::shared_ptr<const event_ring> events;          ///< filled by the sink
  caf::actor parent;                                 ///< gets child_ready once everything serves
  std::shared_ptr<tls_endpoint> tls;                 ///< null: peers talk without TLS
  std::function<void()> drain;                       ///< ends the node as SIGTERM does
  std::shared_ptr<local_registry> own;               ///< null unless other machines may join it
  const primary_service_factory* primary = nullptr;  ///< outlives the tree
};

/// The supervision tree of one node:
/// ```
/// root (one_for_one)
/// ├─ links, heartbeats, consensus, ...   see consensus::node_branches
/// ├─ partitions                          see consensus::node_partitions
/// ├─ archiver, audit                     continuous backups, and the audit log
/// ├─ control                             the control socket
/// ├─ collector                           collects the cluster's status for the dashboard
/// ├─ reconciler, discovery               if other machines may join it, see enrollment_context.hpp
/// ├─ clients                             the children of the primary service, if it has any
/// └─ app                                 the children of the application, if it has any
/// ```
class node_tree {
 public:
  /// Opens the door for peers and starts everything. Throws std::exception if a port cannot be listened on.
  node_tree(caf::actor_system& system, node_parts parts);
  ~node_tree();
  node_tree(node_tree&&) = delete;

  /// The root supervisor; it ends when it is asked to, or when it gives up.
  [[nodiscard]] const caf::actor& root() const;
  [[nodiscard]] const bulwark::services& services() const;

  /// Where clients are served, "host:port" with the real port. Empty without the store.
  [[nodiscard]] std::string resp() const;

  /// If this node leads, lets the follower that knows most of the log lead instead, and waits for that; if it
  /// takes more than one try, for half of the time to drain, and always for one try.
  void hand_leadership_over();

  /// No new connections; those that are open end between two pipelines.
  void drain_clients();

  /// Gives up the names of what the application publishes; what is under way to it is answered.
  void drain_services();
  /// A question of `ask` is open. Once the node drains, no further one is taken.
  [[nodiscard]] bool is_asked() const;

  /// Another node could take over what the application has here.
  [[nodiscard]] bool has_successor() const;
  /// It has, and other nodes wait for nothing from here any more; or there is none.
  [[nodiscard]] bool is_relieved() const;

  /// Stops the application, says to the group that this node leaves, and waits for that long at most until
  /// the group has heard it.
  void leave(duration patience);

  [[nodiscard]] std::size_t connections() const;

 private:
  struct impl;
  std::shared_ptr<impl> impl_;
};

}  // namespace bulwark::node
