// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <functional>
#include <optional>

#include "admin/node_file.hpp"
#include "admin/store_support.hpp"
#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Runs before the node starts. It creates or joins a cluster if the options ask for that, and completes the
/// options from node.json. Returns nothing if other machines cannot join this node. `store` verifies the
/// backup of --restore. `pause` is called between attempts to join, and returns false to give up. Throws
/// options_exit.
[[nodiscard]] std::optional<cluster::node_file> enrol(node_options& options,
                                                      const cluster::store_support& store,
                                                      const std::function<bool()>& pause);

/// Locks the data directory, restores a pending backup and saves node.json. Throws std::exception.
void begin_enrolled(const node_options& options, cluster::node_file& file);

/// Renews the node's certificate for the same key if it expires soon. It applies only to nodes set up by
/// `create` or `join`. Throws std::runtime_error.
void renew_certificate(const std::filesystem::path& data, const cluster::node_file& file);

/// Removes the CA key that `create` or `join` has stored. Throws std::runtime_error.
void remove_ca_key(const std::filesystem::path& data, const cluster::node_file& file);

[[nodiscard]] inline std::filesystem::path incoming_state_in(const std::filesystem::path& data) {
  return data / "incoming-state";
}

/// Moves the named files that exist into a new folder `set-aside-TIME` in `data`, in the given order.
void set_aside(const std::filesystem::path& data, const std::vector<std::filesystem::path>& names);

/// Joins through the first address in `options.join` that responds, and writes node.json into the empty data
/// directory. Throws options_exit if the node is rejected, and std::runtime_error for other failures.
void join_cluster(const node_options& options, const cluster::join_token& token);

/// Returns the addresses of this machine, IPv4 first, without loopback and link-local ones.
[[nodiscard]] std::vector<std::string> own_hosts();

/// Returns the default listen address of a node that announces `address`.
[[nodiscard]] peer_address listening_for(const peer_address& address);

}  // namespace bulwark::node
