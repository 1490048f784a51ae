// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <vector>

#include "bulwark/actors/core/peer_address.hpp"
#include "tcp_dial.hpp"

namespace bulwark {

/// Listens at all addresses of a host with one port, and is waited for as one. Not thread-safe.
class tcp_listener {
 public:
  tcp_listener() = default;
  /// See listen_at() about addresses, ports and errors.
  explicit tcp_listener(const peer_address& where);

  explicit operator bool() const { return !sockets_.empty(); }
  [[nodiscard]] std::uint16_t port() const { return port_; }
  /// Readable while somebody waits to be let in.
  [[nodiscard]] int descriptor() const { return descriptor_; }
  /// Somebody else closes the descriptor from now on; this goes on listening.
  [[nodiscard]] int release_descriptor() { return owned_.release(); }

  /// The next one who waits, with a socket that does not block. None: see errno.
  [[nodiscard]] tcp_socket accept();
  /// Nobody is let in any more.
  void close() { sockets_.clear(); }

 private:
  std::vector<tcp_socket> sockets_;
  tcp_socket owned_;  ///< the descriptor, unless somebody else closes it
  int descriptor_ = -1;
  std::uint16_t port_ = 0;
};

}  // namespace bulwark
