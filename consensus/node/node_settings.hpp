// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <stdexcept>
#include <string>

#include "bulwark/actors/tls.hpp"
#include "bulwark/consensus/group_member.hpp"

/// These functions validate and convert the fields that group_member_options, group_host_options and
/// cluster_node_options share.
namespace bulwark::consensus {

/// Returns a message that describes the first invalid option, or an empty string if all are valid.
template <class Options>
[[nodiscard]] std::string validate_node_options(const Options& node) {
  if (node.self == 0) return "self is 0; expected the number of this node, 1 or more";
  if (node.peers.contains(node.self))
    return "peers names node " + std::to_string(node.self) + ", which is this one; expected the others only";
  for (const auto voter : node.voters)
    if (voter != node.self && !node.peers.contains(voter))
      return "voters names " + std::to_string(voter) + ", which is neither self nor among the peers";
  if (!node.insecure && !node.tls.any() && !is_loopback(node.listen.host))
    return "listen is " + node.listen.host +
           ", which other machines can reach; expected an address of this machine only (127.0.0.1), or tls, "
           "or insecure = true to allow unprotected connections";
  return {};
}

inline void throw_if_invalid(const std::string& problem) {
  if (!problem.empty()) throw std::invalid_argument{problem};
}

template <class Options>
[[nodiscard]] std::shared_ptr<tls_endpoint> tls_of_node(const Options& node) {
  return node.tls.any() ? make_tls_endpoint(node.tls, node.cluster, node.self) : nullptr;
}

template <class Options>
[[nodiscard]] replica_options core_of_node(const Options& node, const data_directory& data) {
  auto core = core_of_member(node.self, node.voters, node.peers, data);
  core.interval = node.interval;
  core.timeout = node.timeout;
  core.snapshot_bytes = node.snapshot_bytes;
  if constexpr (requires { node.lease; }) core.lease = node.lease;
  return core;
}

}  // namespace bulwark::consensus
