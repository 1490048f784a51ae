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

/// The common base of group_member, group_host and node_branches: the peer listener, the links to the peers,
/// and the log with the actors that depend on it. It holds the stable references, which outlive those actors.
///
/// Threads: All functions may be called from any thread.
class node_assembly {
 public:
  /// `tls` is null if peer connections are unencrypted. Without a `log_directory`, copied disks are not
  /// detected.
  node_assembly(caf::actor_system& system, node_identity self,
                const std::map<std::uint32_t, peer_address>& peers, std::shared_ptr<tls_endpoint> tls,
                const std::filesystem::path& log_directory, std::string architecture = {});
  ~node_assembly();
  node_assembly(const node_assembly&) = delete;
  node_assembly& operator=(const node_assembly&) = delete;

  /// Creates a stable reference for an actor of the node.
  [[nodiscard]] caf::actor make_ref(std::string name) const;

  /// Starts listening for peers and returns the port. Call it only once. See open_door().
  [[nodiscard]] std::uint16_t listen(const peer_address& address) const;
  /// Closes the connector's reference and stops the identity guard. CAF keeps a published actor alive until
  /// it exits. Normally its supervisor stops it, but there is no supervisor if the node failed during
  /// startup.
  void close_listener() const;

  /// Returns the branch "links", which reads the current peers each time it starts. See links_branch().
  [[nodiscard]] child links_child(const std::array<caf::actor, link_channels>& subscribers,
                                  const caf::actor& gateway = {}) const;
  /// Replaces the set of peers. The other arguments must be those passed to links_child(). The call blocks
  /// until removed links have stopped, so do not make it from an actor that shares its thread, or
  /// concurrently.
  void set_peers(const std::map<std::uint32_t, peer_address>& wanted,
                 const std::array<caf::actor, link_channels>& subscribers, const caf::actor& gateway) const;
  /// Returns the branch "consensus" of a node with one group: the log, the replica, and `proxies`, which
  /// restart with the replica.
  [[nodiscard]] child consensus_child(const caf::actor& replica, const std::filesystem::path& log_directory,
                                      replica_actor_options settings,
                                      const std::vector<child>& proxies) const;

  /// log() and links() return stable references.
  [[nodiscard]] const caf::actor& log() const { return log_; }
  [[nodiscard]] std::map<std::uint32_t, caf::actor> links() const { return directory_->latest()->links; }
  [[nodiscard]] std::shared_ptr<const peer_directory> directory() const { return directory_; }
  /// Returns the store of the disk's identity, which may be null.
  [[nodiscard]] const std::shared_ptr<disk_identity_store>& disk() const { return disk_; }

 private:
  caf::actor_system& system_;
  std::shared_ptr<disk_identity_store> disk_;
  std::shared_ptr<identity_guard> guard_;
  const std::shared_ptr<peer_directory> directory_;
  connector_options connector_options_;
  const caf::actor links_ = make_ref("links");
  const caf::actor connector_ = make_ref("connector");
  const caf::actor log_ = make_ref("log");
};

}  // namespace bulwark::consensus
