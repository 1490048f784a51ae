// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <vector>

#include "bulwark/actors/core/peer_address.hpp"

namespace bulwark {

/// Holds the sockets that listen on one port.
struct listening {
  std::vector<int> sockets;  ///< The descriptors are non-blocking, and the caller must close them.
  std::uint16_t port = 0;
};

/// Listens on all local addresses that the host name resolves to. For example, "localhost" is 127.0.0.1 and
/// ::1. Port 0 picks a port that is free on all of them. Throws std::runtime_error with the cause, and with
/// the failing address if there are several.
[[nodiscard]] listening listen_at(const peer_address& address);

}  // namespace bulwark
