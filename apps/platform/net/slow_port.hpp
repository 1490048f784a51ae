// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "bulwark/cluster/unique_fd.hpp"
#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// A port for requests that are rare and may wait: each connection gets a thread, 64 at most; more are
/// closed. It stays open until the process ends, whatever becomes of the node's actors. Returns the port.
/// Throws std::runtime_error if it cannot listen.
std::uint16_t open_slow_port(const endpoint& at, std::function<void(cluster::unique_fd)> serve);

}  // namespace bulwark::node
