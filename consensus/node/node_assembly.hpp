// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <caf/actor.hpp>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/actors/link.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark::consensus {

class identity_guard;

/// What every kind of node is built on, whether it has one group, many, or a cluster's services: the door for
/// its peers, the links to them, and a log with what depends on it. Holds the references that outlive these.
///
/// Threads: all functions may be called from any thread
class node_assembly {
 public:
  /// `tls`: null if peers talk without. Without a `log_directory`, copied disks are not detected.
  node_assembly(caf::actor_system& system, node_identity self,
                const std::map<std::uint32_t, peer_address>& peers, std::shared_ptr<tls_endpoint> tls,
                const std::filesystem::path& log_directory, std::string architecture = {});
  ~node_assembly();
  node_assembly(const node_assembly&) = delete;
  node_assembly& operator=(const node_assembly&) = delete;

  /// A stable reference for a part of the node.
  [[nodiscard]] caf::actor make_ref(std::string name) const;

  /// Lets peers reach the node, and returns the port; see open_door(). To be called once.
  [[nodiscard]] std::uint16_t listen(const peer_address& at) const;
  /// CAF keeps an actor that peers may ask for until it ends. Its supervisor sees to that, unless there never
  /// was one, as whoever made this gave up before.
  void close_door() const;

  /// The branch "links", with the peers that there are whenever it starts; see links_branch().
  [[nodiscard]] child links_child(const std::array<caf::actor, link_channels>& subscribers,
                                  const caf::actor& envoy = {}) const;
  /// These are the peers from now on; the other arguments are those of links_child(). Waits for the links:
  /// not within an actor that shares its thread, and by one caller at a time.
  void set_peers(const std::map<std::uint32_t, peer_address>& wanted,
                 const std::array<caf::actor, link_channels>& subscribers, const caf::actor& envoy) const;
  /// The branch "consensus" of a node with one group: log, replica, and `fronts`, which restart with it.
  [[nodiscard]] child consensus_child(const caf::actor& replica, const std::filesystem::path& log_directory,
                                      replica_actor_options settings, const std::vector<child>& fronts) const;

  /// Stable references.
  [[nodiscard]] const caf::actor& log() const { return log_; }
  [[nodiscard]] std::map<std::uint32_t, caf::actor> links() const { return book_->latest()->links; }
  [[nodiscard]] std::shared_ptr<const peer_directory> book() const { return book_; }
  /// May be null.
  [[nodiscard]] const std::shared_ptr<disk_identity_store>& disk() const { return disk_; }

 private:
  caf::actor_system& system_;
  std::shared_ptr<disk_identity_store> disk_;
  std::shared_ptr<identity_guard> guard_;
  const std::shared_ptr<peer_directory> book_;
  connector_options dialling_;
  const caf::actor links_ = make_ref("links");
  const caf::actor connector_ = make_ref("connector");
  const caf::actor log_ = make_ref("log");
};

}  // namespace bulwark::consensus
