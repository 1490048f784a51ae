// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark {

/// Holds an address in the format of connect() and bind().
struct socket_address {
  sockaddr_storage bytes{};
  socklen_t size = 0;

  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&bytes); }
  void set_port(std::uint16_t port);
  [[nodiscard]] std::uint16_t port() const;
};

/// Returns the numeric address without the port, or "?" if the address is invalid.
[[nodiscard]] std::string to_string(const socket_address& address);

/// Holds the result of resolving a host.
struct host_addresses {
  std::vector<socket_address> all;  ///< The addresses are unique, and their ports are 0.
  std::string problem{};            ///< Holds the error message if there is no address.
  bool is_name = false;             ///< A name may resolve to other addresses next time.
};

/// Returns whether the host is "localhost", ignoring case and a trailing dot.
[[nodiscard]] bool is_localhost(std::string_view host);

/// Resolves a numeric address or "localhost" (127.0.0.1 and ::1) without DNS. Returns nothing for other
/// names.
[[nodiscard]] std::optional<host_addresses> known_addresses(const std::string& host);

/// Calls the system resolver, which may block for a minute while it waits for name servers.
[[nodiscard]] host_addresses look_up(const std::string& host);

/// Tries known_addresses(), and then look_up().
[[nodiscard]] host_addresses addresses_of(const std::string& host);

}  // namespace bulwark
