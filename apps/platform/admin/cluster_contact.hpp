// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>

#include "bulwark/cluster/cluster_config.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "node_file.hpp"

namespace bulwark::cluster {

/// How commands reach a cluster by its ports for administration: through whichever node takes a connection,
/// which passes each request on. Thread-safe.
class cluster_contact {
 public:
  /// By the files of a node or a person in `directory`. `launched`: the nodes that a launcher here has.
  cluster_contact(std::filesystem::path directory, node_file own,
                  std::optional<cluster_config> launched = {});
  /// By a person's token alone.
  cluster_contact(const std::string& door, join_token token);

  /// `node`: "n2"; empty for any.
  [[nodiscard]] control_answer ask(const std::string& node, const std::string& request,
                                   std::chrono::milliseconds limit);
  /// Errors: throws failure unless the answer says ok.
  nlohmann::json require(const std::string& node, const nlohmann::json& request,
                         std::chrono::milliseconds limit = std::chrono::seconds{15});

  /// The nodes as the cluster tells them now. Errors: as above.
  enrolment::node_registry refresh();
  /// As it told them at the first call, or else when it was last heard.
  [[nodiscard]] cluster_config config();

  /// By whose certificate it speaks; 0: a person's.
  [[nodiscard]] std::uint32_t node() const { return own_.id; }
  [[nodiscard]] bool has_launcher() const { return launched_.has_value(); }
  [[nodiscard]] bool is_launched(const std::string& node) const { return launched_ && launched_->find(node); }

 private:
  /// Throws std::runtime_error.
  tls_connection dial();

  const std::filesystem::path directory_;
  const std::optional<cluster_config> launched_;
  const std::optional<join_token> token_;
  std::mutex mutex_;
  node_file own_;
  std::optional<peer_address> answered_;  ///< last
  std::once_flag has_asked_;
};

/// Where the contexts of this user lie, each in a folder with the name of its cluster. Errors: throws failure
/// (usage).
[[nodiscard]] std::filesystem::path contexts_directory();

/// The cluster that the options mean. Without any: that of the default directory, else of a node beside that,
/// else of the only context. Errors: throws failure.
[[nodiscard]] cluster_directory resolve_cluster(const common_options& common);
/// Its contact. Errors: throws failure if it has none, with how it gets one.
[[nodiscard]] std::shared_ptr<cluster_contact> require_contact(const common_options& common);

/// Its data lies in that directory.
[[nodiscard]] bool is_here(const cluster_directory& directory, const std::string& node);
[[nodiscard]] control_question to_node(const cluster_directory& directory, const std::string& node,
                                       std::string request);
[[nodiscard]] bool has_launcher(const cluster_directory& directory);

/// What each node answers to the request, by its name; an empty text from one that does not.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> told_by_all(const cluster_directory& directory,
                                                                           const std::string& request,
                                                                           std::chrono::milliseconds limit);
[[nodiscard]] failure nobody_answers(const cluster_directory& directory);

/// Of who runs this command: it tells apart those who use the certificate of a node.
[[nodiscard]] std::string user_name();

/// The address of the page, from the machine of a node with that `monitor` in its status.
[[nodiscard]] std::string page_at(const std::string& monitor);

/// Has a node drain and end, and waits for that; if it `restarts`, until it is ready again. Errors: throws
/// failure.
void end_node(cluster_contact& by, const std::string& node, bool restarts, std::chrono::milliseconds limit);

/// Waits like end_node(), for a process with the incarnation `before` that is ending already.
void await_end(cluster_contact& by, const std::string& node, std::uint64_t before, bool restarts,
               std::chrono::milliseconds limit);

}  // namespace bulwark::cluster
