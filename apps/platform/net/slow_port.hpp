// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::node {

/// Opens a port for infrequent requests whose handler blocks on the socket, such as the admin port. Each
/// connection gets a thread, and connections beyond 64 are closed. The port does not depend on any actor, and
/// stays open until the process exits. Returns the port number. Throws std::runtime_error if it cannot
/// listen.
std::uint16_t open_slow_port(const peer_address& address, std::function<void(cluster::unique_fd)> serve);

}  // namespace bulwark::node
