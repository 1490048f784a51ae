// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <vector>

#include "bulwark/actors/core/peer_address.hpp"
#include "tcp_dial.hpp"

namespace bulwark {

/// Listens on one port at all addresses of a host, with one descriptor to poll. It is not thread-safe.
class tcp_listener {
 public:
  tcp_listener() = default;
  /// See listen_at() about addresses, ports and errors.
  explicit tcp_listener(const peer_address& address);

  explicit operator bool() const { return !sockets_.empty(); }
  [[nodiscard]] std::uint16_t port() const { return port_; }
  /// The descriptor is readable while a connection is pending.
  [[nodiscard]] int descriptor() const { return descriptor_; }
  /// Passes ownership of the descriptor to the caller. The listener keeps listening.
  [[nodiscard]] int release_descriptor() { return owned_.release(); }

  /// Returns the next pending connection as a non-blocking socket, or an empty socket with errno set.
  [[nodiscard]] tcp_socket accept();
  /// Stops listening.
  void close() { sockets_.clear(); }

 private:
  std::vector<tcp_socket> sockets_;
  tcp_socket owned_;  ///< Owns the descriptor until it is released.
  int descriptor_ = -1;
  std::uint16_t port_ = 0;
};

}  // namespace bulwark
