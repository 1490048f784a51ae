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

/// The register as one node knows it: from its file, its log and the other nodes. Thread-safe.
class local_registry {
 public:
  /// `options` outlives it.
  local_registry(const node_options& options, cluster::node_file file)
      : options_{options},
        is_{file.known.nodes.at(file.id).at},
        file_{std::make_shared<const cluster::node_file>(std::move(file))} {}

  [[nodiscard]] const node_options& options() const { return options_; }
  [[nodiscard]] std::shared_ptr<const cluster::node_file> file() const;
  /// As far as the log is applied here.
  [[nodiscard]] enrolment::node_registry applied() const;
  /// Where each other node is dialled.
  [[nodiscard]] std::map<std::uint32_t, peer_address> peers() const;
  /// What the log has yet to be told of this node.
  [[nodiscard]] std::optional<enrolment::command> announcement() const;

  void apply(const enrolment::node_registry& from_log);
  void hear(const enrolment::node_registry& told);
  /// Repeats a correction of the own address that hear() has had to postpone. Call it now and then.
  void correct_address();
  /// A node of the cluster has asked the group, and does not let this one in. If the register goes by this
  /// node's key, that can only mean that it is retired; else its certificate may be at fault: false then.
  bool note_turned_away();
  /// Called after each of these three, under a lock: must be quick.
  void on_news(std::function<void()> wake);

  /// Has the group carry it out, see register_request(); none if that has not answered. Blocks.
  std::optional<enrolment::verdict> tell(const caf::actor& replica, const nlohmann::json& what);
  /// Of the group to such a request.
  std::optional<enrolment::verdict> take_reply(const std::string& reply);

 private:
  const node_options& options_;
  const enrolment::contact is_;  ///< where this process is
  mutable std::mutex mutex_;
  std::shared_ptr<const cluster::node_file> file_;
  enrolment::node_registry applied_;
  std::function<void()> wake_ = [] {};
  /// Two processes with one identity correct each other. In between, their peers must get to see both.
  instant next_correction_{};
};

/// A node with this role in the list of members understands the register, and has a port for administration.
inline constexpr const char* registry_role = "admin";

}  // namespace bulwark::node
