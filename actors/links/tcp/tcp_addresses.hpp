// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark {

/// One address, as connect() and bind() take it.
struct socket_address {
  sockaddr_storage bytes{};
  socklen_t size = 0;

  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&bytes); }
  void set_port(std::uint16_t port);
  [[nodiscard]] std::uint16_t port() const;
};

/// As numbers, without the port; "?" if there is none.
[[nodiscard]] std::string to_string(const socket_address& address);

/// What a host stands for.
struct host_addresses {
  std::vector<socket_address> all;  ///< each once; their ports are 0
  std::string problem{};            ///< why there is none, for people
  bool is_name = false;             ///< it may stand for others the next time
};

/// Whether this is the name that every machine has for itself, in any spelling.
[[nodiscard]] bool is_localhost(std::string_view host);

/// Without asking anybody: of an address that is written as numbers, and of "localhost", which is this
/// machine by both families. None: it is another name.
[[nodiscard]] std::optional<host_addresses> known_addresses(const std::string& host);

/// Asks the system. Blocks for as long as that waits for name servers, which may be a minute.
[[nodiscard]] host_addresses look_up(const std::string& host);

/// By one of the two.
[[nodiscard]] host_addresses addresses_of(const std::string& host);

}  // namespace bulwark
