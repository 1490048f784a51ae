// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <functional>
#include <optional>

#include "admin/node_file.hpp"
#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Before a node starts: founds or joins a cluster if the options say so, and completes them by the node's
/// file. None for a node that other machines cannot join. `pause` is called between two tries to join, and
/// returns false to give up. Errors: throws options_exit.
[[nodiscard]] std::optional<cluster::node_file> enrol(node_options& options,
                                                      const std::function<bool()>& pause);

/// Once it has its directory to itself. Takes a saved state that waits there, and saves the file. Throws
/// std::exception.
void begin_enrolled(const node_options& options, cluster::node_file& file);

/// If it ends soon, for the same key. Only of a node that `create` or `join` has made. Throws
/// std::runtime_error.
void renew_certificate(const std::filesystem::path& data, const cluster::node_file& file);

/// Removes the key of the authority that `create` or `join` has put there. Throws std::runtime_error.
void give_up_authority(const std::filesystem::path& data, const cluster::node_file& file);

[[nodiscard]] inline std::filesystem::path incoming_state_in(const std::filesystem::path& data) {
  return data / "incoming-state";
}

/// Moves those that are there into a new folder `set-aside-TIME` of `data`, in their order.
void set_aside(const std::filesystem::path& data, const std::vector<std::filesystem::path>& all);

/// Makes the file of a node in an empty directory, by the first of `options.join` that answers. Errors:
/// throws options_exit if it is refused, else std::runtime_error.
void join_cluster(const node_options& options, const cluster::join_token& token);

/// Returns the addresses of this machine, IPv4 first, without loopback and link-local ones.
[[nodiscard]] std::vector<std::string> own_hosts();

/// Where a node with this address listens, unless it is told.
[[nodiscard]] peer_address listening_for(const peer_address& address);

}  // namespace bulwark::node
