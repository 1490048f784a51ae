// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <filesystem>
#include <memory>
#include <string>

#include "bulwark/actors/link.hpp"
#include "bulwark/node/options.hpp"

namespace bulwark::node {

struct monitor_options {
  endpoint at;  ///< Port 0 selects the previous port if it is free, and otherwise any free port.
  std::filesystem::path data;
  std::string node;
  std::string host;    ///< Other nodes know this node under this host.
  caf::actor lookout;  ///< Holds a stable reference to the status collector.
  std::shared_ptr<const peer_directory> peers;
  bool is_insecure = false;     ///< Tokens are also accepted from other machines.
  std::string allowed_hosts{};  ///< See node_options.
};

/// Serves probes, metrics and the dashboard, and returns the port. See net::open_web_port() for lifetime,
/// limits and errors.
std::uint16_t open_monitor_port(const monitor_options& options);

}  // namespace bulwark::node
