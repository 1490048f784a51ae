// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::node {

/// Serves one connection. It calls `on_request` once the request has arrived.
using slow_port_handler = std::function<void(cluster::unique_fd, const std::function<void()>& on_request)>;

/// Opens a port for infrequent requests whose handler blocks on the socket, such as the admin port. Each of
/// up to 64 connections gets a thread. A further one replaces the oldest that has not sent its request, or
/// else is closed. The port does not depend on any actor, and stays open until the process exits. Returns the
/// port number. Throws std::runtime_error if it cannot listen.
std::uint16_t open_slow_port(const peer_address& address, slow_port_handler serve);

}  // namespace bulwark::node
