// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "admin/node_file.hpp"
#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Holds this node's view of the node registry, merged from node.json, the log and other nodes. It is
/// thread-safe.
class local_registry {
 public:
  /// `options` must outlive this object.
  local_registry(const node_options& options, cluster::node_file file)
      : options_{options},
        own_contact_{file.known.nodes.at(file.id).at},
        file_{std::make_shared<const cluster::node_file>(std::move(file))} {}

  [[nodiscard]] const node_options& options() const { return options_; }
  [[nodiscard]] std::shared_ptr<const cluster::node_file> file() const;
  /// Returns the registry as of the last log entry that this node has applied.
  [[nodiscard]] enrolment::node_registry applied() const;
  /// Returns the address of every other node.
  [[nodiscard]] std::map<std::uint32_t, peer_address> peers() const;
  /// Returns a command for an address change that is not in the log yet, if there is one.
  [[nodiscard]] std::optional<enrolment::command> announcement() const;

  void apply(const enrolment::node_registry& from_log);
  void merge(const enrolment::node_registry& received);
  /// Retries a correction of this node's address that merge() has postponed. Call it periodically.
  void correct_address();
  /// Peers cut their links to a node when they learn its new address, so a warning keeps a moved node from
  /// being ready. This function clears it once they have had time to reconnect. Call it periodically.
  void finish_move(instant now);
  /// Records that a peer with an up-to-date registry has rejected this node. If the registry identifies this
  /// node by its key, the node must have been retired. Otherwise its certificate may be the cause, and the
  /// function returns false.
  bool note_rejected();
  /// Sets the callback that runs after every update. It runs under a lock and must be quick.
  void on_change(std::function<void()> callback);

  /// Submits a request to the replica and blocks; see registry_request(). Returns nothing on failure or
  /// timeout.
  std::optional<enrolment::verdict> submit(const caf::actor& replica, const nlohmann::json& request);
  /// Merges the registry in the replica's reply and returns the verdict.
  std::optional<enrolment::verdict> take_reply(const std::string& reply);

 private:
  /// Returns whether the log has an earlier address of this node. The caller holds the lock.
  [[nodiscard]] bool is_move_pending() const;

  const node_options& options_;
  const enrolment::contact own_contact_;  ///< It holds the actual address and zone of this process.
  mutable std::mutex mutex_;
  std::shared_ptr<const cluster::node_file> file_;
  enrolment::node_registry applied_;
  std::function<void()> on_change_ = [] {};
  /// Corrections are rate-limited: two processes with one identity correct each other, and their peers must
  /// get to see both addresses.
  instant next_correction_{};
  std::optional<instant> move_logged_at_;
};

/// A member with this role supports the node registry and has an admin port.
inline constexpr const char* registry_role = "admin";

}  // namespace bulwark::node
