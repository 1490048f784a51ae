// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>

#include "bulwark/cluster/cluster_config.hpp"
#include "bulwark/cluster/common_options.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/failure.hpp"
#include "node_file.hpp"

namespace bulwark::cluster {

/// Sends commands to a cluster through its admin ports. It connects to any reachable node, which relays each
/// request to its target. Thread-safe.
class cluster_contact {
 public:
  /// Authenticates with the certificate of a node or user in `directory`. `launched` lists the nodes of the
  /// local launcher, if there is one.
  cluster_contact(std::filesystem::path directory, node_file identity,
                  std::optional<cluster_config> launched = {});
  /// Authenticates with a user's token.
  cluster_contact(const std::string& address, join_token token);

  /// Sends a request. `node` is a name such as "n2", or empty for any node.
  [[nodiscard]] control_answer ask(const std::string& node, const std::string& request,
                                   std::chrono::milliseconds timeout);
  /// Works like ask(), but throws failure unless the response reports success.
  nlohmann::json require(const std::string& node, const nlohmann::json& request,
                         std::chrono::milliseconds timeout = std::chrono::seconds{15});

  /// Fetches the current node registry. Errors: throws failure.
  enrolment::node_registry refresh();
  /// Returns the cluster's nodes. The first call fetches them; with a node's certificate, it falls back to
  /// the saved registry if the cluster is unreachable.
  [[nodiscard]] cluster_config config();

  /// Returns the number of the node whose certificate is used, or 0 for a user.
  [[nodiscard]] std::uint32_t node() const { return identity_.id; }
  [[nodiscard]] bool has_launcher() const { return launched_.has_value(); }
  [[nodiscard]] bool is_launched(const std::string& node) const { return launched_ && launched_->find(node); }

 private:
  /// Throws std::runtime_error.
  tls_connection dial();

  const std::filesystem::path directory_;
  const std::optional<cluster_config> launched_;
  const std::optional<join_token> token_;
  std::mutex mutex_;
  node_file identity_;
  std::optional<peer_address> last_address_;  ///< This address was the last to accept a connection.
  std::once_flag first_refresh_;
};

/// Returns the directory of this user's contexts, which has one folder per cluster. Errors: throws failure
/// (usage).
[[nodiscard]] std::filesystem::path contexts_directory();

/// Returns the cluster that the options select. Without options it tries the default directory, then the node
/// directory next to it, then the only context. Errors: throws failure.
[[nodiscard]] cluster_directory resolve_cluster(const common_options& common);
/// Returns the contact of the selected cluster. Errors: throws failure, with advice, if it has no admin
/// ports.
[[nodiscard]] std::shared_ptr<cluster_contact> require_contact(const common_options& common);

/// Returns whether the node's data is stored in `directory`.
[[nodiscard]] bool is_here(const cluster_directory& directory, const std::string& node);
[[nodiscard]] control_question to_node(const cluster_directory& directory, const std::string& node,
                                       std::string request);
[[nodiscard]] bool has_launcher(const cluster_directory& directory);

/// Sends the request to all nodes and returns their names and responses. A missing response is empty.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> told_by_all(const cluster_directory& directory,
                                                                           const std::string& request,
                                                                           std::chrono::milliseconds timeout);
[[nodiscard]] failure nobody_answers(const cluster_directory& directory);

/// Returns the login name of the current user, which distinguishes users who share a node's certificate.
[[nodiscard]] std::string user_name();
[[nodiscard]] std::string user_name(std::uint32_t id);

/// Returns the dashboard's URL on a node's own machine. `monitor` is the address from the node's status.
[[nodiscard]] std::string page_at(const std::string& monitor);

/// Drains a node and waits until it has exited or, if `restarts` is set, until it is up again. Errors: throws
/// failure.
void end_node(cluster_contact& contact, const std::string& node, bool restarts,
              std::chrono::milliseconds timeout);

/// Waits like end_node() for a process that is already stopping.
void await_end(cluster_contact& contact, const std::string& node, std::uint64_t old_incarnation,
               bool restarts, std::chrono::milliseconds timeout);

}  // namespace bulwark::cluster
