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
  endpoint at;  ///< port 0: the one that it had last, or else any
  std::filesystem::path data;
  std::string node;
  std::string host;    ///< as other nodes know this one
  caf::actor lookout;  ///< stable reference
  std::shared_ptr<const peer_directory> peers;
  bool is_insecure = false;     ///< tokens are taken from other machines, too
  std::string allowed_hosts{};  ///< See node_options.
};

/// Serves probes, metrics and the page, as open_slow_port() does. Returns the port.
std::uint16_t open_monitor_port(const monitor_options& options);

}  // namespace bulwark::node
